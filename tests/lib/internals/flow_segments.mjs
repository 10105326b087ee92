// The segments in which keepers have stored the jobs of flows.
import { rowsOf } from './partitions.mjs';
import { literal } from './sql.mjs';

/* The first offsets of the segments, from `from` on, in the partition of an open job. */
export const segmentStartsBeside = async (instance, messageId, from) => (await rowsOf(instance, `
    select s.base_offset from queen.flow_jobs f join queen.log_segments s using (partition_id)
    where f.message_id = ${literal(messageId)} and s.base_offset >= ${from} order by 1`)).map((row) => row.base_offset);
