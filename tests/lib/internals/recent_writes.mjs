// Writes that only the keeper's look for recent writes can find.
import { partitionsOf } from './partitions.mjs';

/* Every look of the next hour finds the latest write to each partition again. */
export const keepWritesRecent = (instance) => instance.psql("update queen.log_partitions set last_write_at = now() + interval '1 hour'");

/* Stores the first segment of a queue's only partition again, as a worker does that dies after its commit. It has one message. */
export const pushUnannounced = (instance, queue) => instance.psql(`
    select from queen.log_segments s,
        queen.log_allocate_v1(queen.segments_by_id_v1(queen.log_partitions_lock_v1(array[s.partition_id], true), '{1}', array[uuid_send(gen_random_uuid())]), array[s.blob], null)
    where s.partition_id in ${partitionsOf(queue)} and s.base_offset = 0`);
