// The stored rows of queues.
import { literal } from './sql.mjs';

/* These take and give stored names, which begin with the tenant's prefix. */
export const addQueueRow = (instance, queue) => instance.psql(`insert into queen.queues (name) values (${literal(queue)})`);
export const deleteQueueRow = (instance, queue) => instance.psql(`delete from queen.queues where name = ${literal(queue)}`);
export const hasQueueRow = async (instance, queue) => await instance.psql(`select count(*) from queen.queues where name = ${literal(queue)}`) !== '0';
export const encryptedQueues = async (instance) => JSON.parse(await instance.psql("select coalesce(json_agg(name), '[]') from queen.queues where encryption_enabled"));

/* Shortest first. */
export const storedQueueNames = async (instance, prefix) => JSON.parse(await instance.psql(
    `select coalesce(json_agg(name order by length(name)), '[]') from queen.queues where starts_with(name, ${literal(prefix)})`));

/* As another host would. */
export const protectQueue = (instance, queue) => instance.psql(`select queen.configure_v2(${literal(queue)}, '{"protected":true}', false)`);

export const storedName = (instance, tenant, queue) => instance.psql(`select queen.name_stored_v1(${literal(tenant)}, ${literal(queue)})`);

/* As if its first use had created it. */
export const makeUnconfigured = (instance, queue) => instance.psql(`update queen.queues set unconfigured = true where name = ${literal(queue)}`);
