// What is stored of one queue: its row and its dead letters.
import { partitionsOf } from './partitions.mjs';
import { literal } from './sql.mjs';

/* These take and give stored names, which begin with the tenant's prefix. */
export const addQueueRow = (instance, queue) => instance.psql(`insert into queen.queues (name) values (${literal(queue)})`);
export const deleteQueueRow = (instance, queue) => instance.psql(`delete from queen.queues where name = ${literal(queue)}`);
export const hasQueueRow = async (instance, queue) => await instance.psql(`select count(*) from queen.queues where name = ${literal(queue)}`) !== '0';
export const encryptedQueues = async (instance) => JSON.parse(await instance.psql("select coalesce(json_agg(name), '[]') from queen.queues where encryption_enabled"));

/* {offset, hasPayload} of each dead letter. */
export const storedDeadLetters = async (instance, queue) => JSON.parse(await instance.psql(`select coalesce(json_agg(d), '[]')
    from (select "offset", payload is not null as "hasPayload" from queen.log_dlq where partition_id in ${partitionsOf(queue)}) d`));
