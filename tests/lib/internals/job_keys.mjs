// The rows of unique keys.
import { literal } from './sql.mjs';

/* A claim is awaited for only a second, so its age must be set in the same call that depends on it. */
const setClaimAge = (queue, seconds) =>
    `update queen.job_keys set claimed_at = clock_timestamp() - interval '${seconds} seconds' where queue = ${literal(queue)}`;

/* Claims a key as a worker does that dies before it stores its job. The claim before it, if any, is then `afterSeconds` old. */
export const leaveClaim = (instance, queue, key, afterSeconds = 0) => instance.psql(`${setClaimAge(queue, afterSeconds)};
    select queen.job_key_claim_v1(${literal(queue)}, ${literal(key)}, uuid_send(gen_random_uuid()), 'id', gen_random_uuid(), now(), false)`);

/* Claims a key several times, right after its last claim, as pushes do whose jobs are on their way.
 * The first one has the id of the key's job in the queue `twin`. */
export const leaveClaims = (instance, queue, key, twin, count) => instance.psql(`${setClaimAge(queue, 0)};
    select queen.job_key_claim_v1(k.queue, ${literal(key)}, case n when 1 then t.hash else uuid_send(gen_random_uuid()) end, t.txn, gen_random_uuid(), now(), true)
    from (values (${literal(queue)})) as k (queue), queen.job_keys t, generate_series(1, ${count}) as n where t.queue = ${literal(twin)} order by n`);

/* Gives up the queue's claims, as a refused push does. */
export const abandonClaims = (instance, queue) => instance.psql(`update queen.job_keys set awaited_since = '-infinity' where queue = ${literal(queue)}`);

/* Whether a push would wait for the key's claim if no time had passed since that was made. The block rolls its changes back. */
export const claimIsAwaited = async (instance, queue, key) => await instance.psql(`do $$
    begin
        update queen.job_keys set claimed_at = now(), due_at = now() where queue = ${literal(queue)};
        perform queen.job_key_claim_v1(${literal(queue)}, ${literal(key)}, uuid_send(gen_random_uuid()), 'id', gen_random_uuid(), now(), true);
        raise no_data_found;
    exception when lock_not_available or no_data_found then
        perform set_config('test.awaited', (sqlstate = '55P03')::text, false);
    end $$; select current_setting('test.awaited')`) === 'true';

/* Makes the keys and the stored messages of a job queue older. */
export function ageJobKeys(instance, queue, seconds) {
    const by = `interval '${seconds} seconds'`, jobs = `queen.job_partition_of_v1((select id from queen.queues where name = ${literal(queue)}))`;
    return instance.psql(`
        update queen.job_keys set claimed_at = claimed_at - ${by}, due_at = due_at - ${by} where queue = ${literal(queue)};
        update queen.log_segments set created_at = created_at - ${by} where partition_id = ${jobs}`);
}

/* Checks the queue's keys now, as the keeper does later. */
export const purgeJobKeys = (instance, queue) => instance.psql(`
    update queen.job_keys set check_at = now() - interval '1 second', claimed_at = claimed_at - interval '1 minute' where queue = ${literal(queue)};
    select queen.job_keys_purge_v1(1000)`);

export const countJobKeys = async (instance, queue) => Number(await instance.psql(`select count(*) from queen.job_keys where queue = ${literal(queue)}`));
