// When retry pauses end.
import { literal } from './sql.mjs';

/**
 * The latest end of a pause or lease within the next minute or before, in the queues of this name of all tenants.
 * @param {import('../instance.mjs').Instance} instance
 * @param {string} queue
 * @returns {Promise<number>} as by Date.now(); 0 if there is none
 */
export async function lastShortPauseEnd(instance, queue) {
    return Number(await instance.psql(`
        select coalesce(ceil(1000 * extract(epoch from max(pause.ends_at))), 0)
        from queen.queues q
        join queen.log_partitions p on p.queue_id = q.id,
        lateral (
            select released_at from queen.log_consumers where partition_id = p.id
            union all
            select due_at from queen.log_jobs where partition_id = p.id
        ) as pause (ends_at)
        where queen.name_plain_v1(q.name) = ${literal(queue)} and pause.ends_at < now() + interval '1 minute'`));
}
