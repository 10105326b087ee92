// Cursors with their leases, and the record of the messages that an ack has passed.
import { literal } from './sql.mjs';
import { partitionIdsSql } from './stored_queue.mjs';

const cursors = async (instance, condition) => JSON.parse(await instance.psql(`select coalesce(json_agg(c), '[]') from (
    select committed, batch_retry_count as retries, total_consumed as consumed, worker_id as "leaseId", released_worker as "releasedLeaseId"
    from queen.log_consumers where ${condition}) c`));

/* A cursor is {committed, retries, consumed, leaseId, releasedLeaseId}. */
export const cursorsOfQueue = (instance, queue) => cursors(instance, `partition_id in ${partitionIdsSql(queue)}`);
export const cursorOfLease = async (instance, leaseId) => (await cursors(instance, `worker_id = ${literal(leaseId)}`))[0];

export const deleteCursors = (instance, queue) => instance.psql(`delete from queen.log_consumers where partition_id in ${partitionIdsSql(queue)}`);

export const expireLease = (instance, leaseId) =>
    instance.psql(`update queen.log_consumers set lease_expires_at = now() - interval '1 s' where worker_id = ${literal(leaseId)}`);

/* Writes the id into the queue's cursors, and nowhere else. */
export const setLeaseId = (instance, queue, leaseId) =>
    instance.psql(`update queen.log_consumers set worker_id = ${literal(leaseId)} where partition_id in ${partitionIdsSql(queue)}`);

export const passedRangeCount = async (instance, queue) =>
    Number(await instance.psql(`select count(*) from queen.log_passed_ranges where partition_id in ${partitionIdsSql(queue)}`));

export const agePassedRanges = (instance, leaseId, minutes) =>
    instance.psql(`update queen.log_passed_ranges set lease_expires_at = now() - interval '${minutes} minutes' where worker_id = ${literal(leaseId)}`);

/* One step of the keeper's purge. */
export const purgePassedRanges = (instance) => instance.psql('select queen.log_passed_purge_v1(1000, 3600)');
