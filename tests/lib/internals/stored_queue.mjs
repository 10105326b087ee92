// What is stored of one queue: its row and its segments.
import { literal } from './sql.mjs';

/* A subquery. */
export const partitionIdsSql = (queue) => `(select p.id from queen.log_partitions p join queen.queues q on q.id = p.queue_id where q.name = ${literal(queue)})`;

/* These take and give stored names, which begin with the tenant's prefix. */
export const addQueueRow = (instance, queue) => instance.psql(`insert into queen.queues (name) values (${literal(queue)})`);
export const deleteQueueRow = (instance, queue) => instance.psql(`delete from queen.queues where name = ${literal(queue)}`);
export const hasQueueRow = async (instance, queue) => await instance.psql(`select count(*) from queen.queues where name = ${literal(queue)}`) !== '0';
export const encryptedQueues = async (instance) => JSON.parse(await instance.psql("select coalesce(json_agg(name), '[]') from queen.queues where encryption_enabled"));

/* How many messages the queue has ever stored. */
export const appendedCount = async (instance, queue) =>
    Number(await instance.psql(`select coalesce(sum(last_offset + 1), 0) from queen.log_partitions where id in ${partitionIdsSql(queue)}`));

/* In messages. */
export const longestSegment = async (instance, queue) =>
    Number(await instance.psql(`select max(end_offset - base_offset + 1) from queen.log_segments where partition_id in ${partitionIdsSql(queue)}`));

export const countSegmentsWith = async (instance, queue, hex) => Number(await instance.psql(
    `select count(*) from queen.log_segments where position('\\x${hex}'::bytea in blob) > 0 and partition_id in ${partitionIdsSql(queue)}`));

/* Those that start at these offsets, or all. */
export const loseSegments = (instance, partitionId, offsets) =>
    instance.psql(`delete from queen.log_segments where partition_id = ${literal(partitionId)}${offsets ? ` and base_offset in (${offsets})` : ''}`);

export const damageSegments = (instance, queue) => instance.psql(`update queen.log_segments set blob = 'damaged' where partition_id in ${partitionIdsSql(queue)}`);

/* {offset, hasPayload} of each dead letter. */
export const storedDeadLetters = async (instance, queue) => JSON.parse(await instance.psql(`select coalesce(json_agg(d), '[]')
    from (select "offset", payload is not null as "hasPayload" from queen.log_dlq where partition_id in ${partitionIdsSql(queue)}) d`));
