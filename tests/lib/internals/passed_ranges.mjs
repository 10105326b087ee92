// The record of the messages that an ack has passed.
import { partitionsOf } from './partitions.mjs';
import { literal } from './sql.mjs';

export const passedRangeCount = async (instance, queue) =>
    Number(await instance.psql(`select count(*) from queen.log_passed_ranges where partition_id in ${partitionsOf(queue)}`));

export const agePassedRanges = (instance, leaseId, minutes) =>
    instance.psql(`update queen.log_passed_ranges set lease_expires_at = now() - interval '${minutes} minutes' where worker_id = ${literal(leaseId)}`);

/* One step of the keeper's purge. */
export const purgePassedRanges = (instance) => instance.psql('select queen.log_passed_purge_v1(1000, 3600)');
