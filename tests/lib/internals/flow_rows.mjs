// The rows of flows, as the database has them.

/**
 * Resolves to the states of a key's jobs by id, after the keeper's step has seen all that was committed before.
 * @param {import('../instance.mjs').Instance} instance
 * @param {string} key
 * @returns {Promise<Record<string, string>>}
 */
export async function settledFlow(instance, key) {
    await instance.psql(`do $$ begin
        perform pg_advisory_xact_lock(hashtextextended('queen.flows_step', 42));
        perform queen.flows_step_v1(false) from generate_series(1, 8);
    end $$`);
    return JSON.parse(await instance.psql(
        `select coalesce(json_object_agg(coalesce(job_id, timer_key), state), '{}') from queen.flow_jobs
         where state <> 'replaced' and queen.name_plain_v1(key) = '${key}'`));
}

/** Locks a held job as a cancel does. @type {(queue: string, id: string) => string} */
export const lockHeldJobSql = (queue, id) => `select from queen.log_timers where queue = '${queue}' and timer_key = '${id}' for update`;

/** Locks failed jobs as the keeper's step does. @type {(queue: string) => string} */
export const lockFailedJobsSql = (queue) => `select from queen.flow_jobs where queue = '${queue}' and state = 'failed' for update`;

/** Lets a key's cooldowns run out. @param {import('../instance.mjs').Instance} instance @param {string} key */
export const endCooldowns = (instance, key) => instance.psql(`
    update queen.flow_jobs set ended_at = ended_at - (cools_until - now()), cools_until = now()
    where key = '${key}' and cools_until > now()`);
