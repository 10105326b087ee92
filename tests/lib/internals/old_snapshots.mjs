// The age of snapshots, and rows that show whether a purge has run.

/** @typedef {import('../instance.mjs').Instance} Instance */

/** Makes every open snapshot old, by using up transaction ids. @param {Instance} instance */
export const ageSnapshots = (instance) => instance.psql(
    'do $$ begin for i in 1 .. 1100 loop perform pg_current_xact_id(); commit; end loop; end $$');

/** Leaves a unique key without a job, which the next purge deletes. @param {Instance} instance */
export const leaveStaleKey = (instance) => instance.psql(`
    insert into queen.job_keys (digest, queue, hash, txn, message_id, claimed_at, due_at, check_at)
    values (uuid_send(gen_random_uuid()), 'stale', uuid_send(gen_random_uuid()), 't', gen_random_uuid(), 'epoch', 'epoch', 'epoch')`);
