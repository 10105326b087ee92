// The client and the helpers with which the data of each format is written and checked.
import assert from 'node:assert/strict';
import { query } from '../../../lib/queen.mjs';

export const SETTINGS = { QUEEN_BUILD_DIR: '', QUEEN_ACK_REGISTRY_MB: '8' };
export const SECOND_RELEASE_SETTINGS = { ...SETTINGS, QUEEN_SQS: 'true', QUEEN_TENANCY_HEADER: 'true', QUEEN_ENCRYPTION_KEY: 'a1'.repeat(32) };
export const TENANT = { headers: { 'X-Queen-Tenant': '11111111-1111-4111-8111-111111111111' } };
export const ATTRIBUTES = { headers: { kind: 'a "b" é' }, traceId: '0198f2c1-9a7b-7d20-8e31-4c5d6e7f8a90' };
export const WAIT = { waitMs: 20000 };
// The long one makes its segment compressed.
export const PAYLOADS = [{ text: 'żółć \u0000 "😀"' }, null, { long: 'compressible '.repeat(2000) }];
export const IDS = ['t0', 't1', 't2'];

/* The client of the release, and then of the current build. */
export let queen;
export const useClient = (client) => { queen = client; };

export const items = (queue, partition, more) => PAYLOADS.map((payload, i) => ({ queue, partition, transactionId: IDS[i], payload, ...more }));
export const post = async (target, body, options) => succeeded(await queen.post(target, body, options));
export const get = async (target, options) => succeeded(await queen.get(target, options));
export const take = (queue, ids, parameters) => queen.take(queue, ids, { batch: ids.length, ...parameters }, WAIT);
export const lock = async (operation, host = queen) => succeeded(await host.post('/api/v1/locks', [operation])).results[0];
export const deadLetters = async (queue) => (await get(`/api/v1/dlq?queue=${queue}`)).messages;

export function succeeded(answer) {
    assert.ok(answer.status < 300 && answer.json.success !== false, answer.text);
    return answer.json;
}

export async function search(criteria) {
    const found = [];
    for (let cursor; cursor !== null;) {
        const { messages, next } = await get(`/api/v1/messages/search${query({ ...criteria, cursor })}`);
        found.push(...messages);
        cursor = next;
    }
    return found;
}

/* Deep equality, except that objects may have gained members, and lost the option enforce. */
export function assertKept(now, then, where = 'answer') {
    if (then === null || typeof then !== 'object') return assert.equal(now, then, `${where} was ${then} and is ${now}`);
    if (Array.isArray(then)) assert.equal(now.length, then.length, `length of ${where}`);
    for (const key of Object.keys(then).filter((name) => name !== 'enforce')) assertKept(now?.[key], then[key], `${where}.${key}`);
}

export function assertPushed(batch, results) {
    assert.deepEqual(batch.messages.map((m) => [m.id, m.data]), results.map((result, i) => [result.message_id, PAYLOADS[i]]));
}
