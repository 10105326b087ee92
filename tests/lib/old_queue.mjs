// Makes the messages of one queue old.
import { until } from './queen.mjs';

export const partitionsOf = (queue) =>
    `(select p.id from queen.log_partitions p join queen.queues q on q.id = p.queue_id where q.name = '${queue}')`;

/* Everything stored so far becomes a week older, and the keeper's purge removes its hashes. */
export async function makeOld(instance, queue) {
    const earlier = (...columns) => columns.map((column) => `${column} = ${column} - interval '7 days'`).join();
    const ids = partitionsOf(queue);
    await instance.psql(`update queen.log_partitions set ${earlier('last_created_at', 'oldest_live_at', 'oldest_txn_at')} where id in ${ids};
        update queen.log_segments set ${earlier('created_at')} where partition_id in ${ids};
        update queen.log_txns set ${earlier('created_at')} where partition_id in ${ids}`);
    await runUntilEmpty(instance, 'log_txns_purge_v1', 'log_txns', ids);
}

/* Retention deletes what makeOld() has aged. */
export async function deleteOld({ instance, queen }, queue, options = {}) {
    await queen.configure(queue, { ...options, retentionEnabled: true, retentionSeconds: 86400 });
    await runUntilEmpty(instance, 'log_retention_expired_v1', 'log_segments', partitionsOf(queue));
}

export function expireLeases(instance, queue) {
    return instance.psql(`update queen.log_consumers set lease_expires_at = now() - interval '1 s'
        where batch_end is not null and partition_id in ${partitionsOf(queue)}`);
}

function runUntilEmpty(instance, step, table, ids) {
    return until(async () => await instance.psql(`do 'begin perform queen.${step}(1000, 100000); end';
        select count(*) from queen.${table} where partition_id in ${ids} and created_at < now() - interval '1 day'`) === '0', step);
}
