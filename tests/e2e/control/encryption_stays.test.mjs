// Only a call that means it turns a queue's encryption off.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { unique, useQueen } from '../../lib/queen.mjs';

const c = useQueen({ workers: 1, env: { QUEEN_ENCRYPTION_KEY: 'ab'.repeat(32) } });

/** What create() of Queen MQ's JavaScript, Python and PHP libraries sends. */
const NINE = {
    leaseTime: 300, retryLimit: 3, priority: 0, delayedProcessing: 0, windowBuffer: 0, maxSize: 0,
    retentionSeconds: 0, completedRetentionSeconds: 0, encryptionEnabled: false,
};

/** @param {string} route @param {object} body */
async function post(route, body) {
    const answer = await c.queen.post(`/api/v1/${route}`, body);
    assert.equal(answer.status, 200, answer.text);
    return answer;
}

/** @param {object} options @param {object} [rest] */
const configure = (options, rest) => (/** @type {string} */ queue) => post('configure', { queue, options, ...rest });
/** @param {string} route @param {object} options */
const declare = (route, options) => (/** @type {string} */ queue) => post(route, { queues: { [queue]: { options } } });

async function encryptedQueue() {
    const queue = unique();
    await c.queen.configure(queue, { encryptionEnabled: true, leaseTime: 5 });
    return queue;
}

describe('an encrypted queue', { concurrency: true }, () => {
    for (const [name, call, encryptionEnabled, leaseTime] of [
        ['create()', configure(NINE), true, 300],
        ['config().create()', configure({ ...NINE, leaseTime: 60, deadLetterQueue: true }), true, 60],
        ['config() with undefined values', configure({ ...NINE, leaseTime: undefined, retryLimit: undefined }), true, 5],
        ['config() with own and undefined values', configure({ ...NINE, leaseTime: 60, retryLimit: 5, priority: 1, maxSize: 9, retentionSeconds: undefined }), true, 60],
        ['config() with a profile', configure({ ...NINE, profile: 'jobs', leaseTime: 60 }), true, 60],
        ['create() in mode replace', configure(NINE, { mode: 'replace' }), true, 300],
        ['mode replace', configure({}, { mode: 'replace' }), true, 300],
        ['a queue file', declare('apply', { leaseTime: 60 }), true, 60],
        ['a definition', declare('definitions', { leaseTime: 60 }), true, 60],
        ['false', configure({ encryptionEnabled: false }), false, 5],
        ['false beside other options', configure({ encryptionEnabled: false, leaseTime: 300, retryLimit: 3 }), false, 300],
        ['config() with null', configure({ ...NINE, encryptionEnabled: null }), false, 300],
        ['a queue file with false', declare('apply', { encryptionEnabled: false }), false, 300],
    ]) {
        it(`is ${encryptionEnabled ? 'still' : 'no longer'} encrypted after ${name}`, async () => {
            const queue = await encryptedQueue();
            await call(queue);
            const { options } = (await c.queen.get(`/api/v1/resources/queues/${queue}`)).json;
            assert.deepEqual([options.encryptionEnabled, options.leaseTime], [encryptionEnabled, leaseTime]);
        });
    }

    it('tells create() how to turn it off', async () => {
        const { headers } = await configure(NINE)(await encryptedQueue());
        assert.match(headers['queen-warning'], /encryptionEnabled stays true: .*send it alone/);
    });

    it('encrypts the schedules of a file that omits the option', async () => {
        const queue = await encryptedQueue();
        await post('apply', { queues: { [queue]: { schedules: { tick: { everySeconds: 3600, payload: 'text' } } } } });
        await c.queen.configure(queue, { encryptionEnabled: false });
        assert.ok((await c.queen.post(`/api/v1/schedules/${queue}/tick/run`, {})).status < 300);
        const { messages } = (await c.queen.get(`/api/v1/messages?queue=${queue}`)).json;
        assert.deepEqual(messages.map((message) => [message.data, message.isEncrypted]), [['text', true]]);
    });
});
