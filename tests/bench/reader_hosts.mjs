// What the loads of reading queues share: a host with a client, and the counts of its messages.
import { apiClient } from './api_client.mjs';
import { onInstance } from './measure.mjs';

/** @typedef {{instance: import('../lib/instance.mjs').Instance, call: import('./api_client.mjs').Call}} Host */

/** @template T @param {(host: Host) => Promise<T>} body @returns {Promise<T>} */
export const onHost = (body) => onInstance({}, (/** @type {Host['instance']} */ instance) => {
  const { call, close } = apiClient(instance.url);
  return body({ instance, call }).finally(close);
});

/** The messages that were pushed or copied so far. It costs no statement, so a load can poll it. @param {Host} host @returns {Promise<number>} */
export const written = async ({ call }) => (await call('system/shared-state')).counters.push_messages;

/** The messages of the source that a group has yet to ack. @param {Host} host @param {string} source @param {string} group @returns {Promise<number>} */
export const lag = async ({ call }, source, group) => (await call(`resources/queues/${source}/depth?group=${encodeURIComponent(group)}`)).pending;

/** Throws unless PostgreSQL has stored exactly so many messages in these queues. @param {Host} host @param {string[]} queues @param {number} expected */
export async function checkStored({ instance }, queues, expected) {
  const stored = Number(await instance.psql(`select coalesce(sum(last_offset + 1), 0)
    from queen.log_partitions join queen.queues on queues.id = queue_id where queues.name = any('{${queues}}')`));
  if (stored !== expected) throw new Error(`${queues.length > 1 ? `${queues.length} queues have` : `${queues[0]} has`} ${stored} messages instead of ${expected}`);
}
