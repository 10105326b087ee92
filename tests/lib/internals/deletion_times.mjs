// What a partition remembers about its deleted messages.
import { partitionsOf } from './partitions.mjs';

/* Leaves the partitions as a deletion by 1.1.0 does. */
export const forgetDeletionTimes = (instance, scope) =>
    instance.psql(`update queen.log_partitions set last_deleted_at = null where id in ${partitionsOf(scope)}`);
