// What the keeper records about reading queues.
import { literal } from './sql.mjs';

/* Why a keeper last failed to copy into the reader, as "obstacle: detail"; empty if none has. */
export const lastObstacle = (instance, reader) => instance.psql(`select concat_ws(': ', link.obstacle, link.obstacle_detail)
    from queen.queue_sources link join queen.queues reader on reader.id = link.reader_id where reader.name = ${literal(reader)}`);

/* Gives a reader options that configure refuses, as an earlier release has stored them. */
export const storeReaderOptions = (instance, reader, { where, partitionBy }) =>
    instance.psql(`update queen.queues set reads_where = ${literal(where)}, reads_partition_by = ${literal(partitionBy)} where name = ${literal(reader)}`);
