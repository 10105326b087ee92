// A change of options that would delete unread messages at once needs the admin role, on every route.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { describe, it } from 'node:test';
import { ageMessages } from '../../lib/internals/segments.mjs';
import { makeUnconfigured } from '../../lib/internals/stored_queue.mjs';
import { assertError, unique, useQueen } from '../../lib/queen.mjs';
import { Sqs } from '../../lib/sqs.mjs';
import { bearer, SECRET, sign } from '../../lib/tokens.mjs';

const HOUR = 3600, DAY = 86400;
const c = useQueen({ workers: 1, env: { JWT_ENABLED: 'true', JWT_SECRET: SECRET, QUEEN_SQS: 'true' } });
const tokens = { admin: await sign({ role: 'admin' }), service: await sign({ role: 'read-write' }) };

/** @typedef {keyof typeof tokens} Caller */

/** @param {Caller} caller @param {string} route @param {object} body */
const post = (caller, route, body) => c.queen.post(`/api/v1/${route}`, body, bearer(tokens[caller]));
/** @param {string} route */
const get = (route) => c.queen.get(`/api/v1/${route}`, bearer(tokens.admin));
/** @param {string} queue */
const optionsOf = async (queue) => (await get(`resources/queues/${queue}`)).json.options;
/** @param {string} queue @param {object} options @param {Caller} [caller] */
const configure = (queue, options, caller = 'service') => post(caller, 'configure', { queue, options });
/** @param {{status: number, text: string}} answer */
const assertDone = (answer) => assert.ok(answer.status < 300, answer.text);

/** @param {any} answer @param {string} option @param {number} messages */
function assertRefused(answer, option, messages) {
    assertError(answer, 403, new RegExp(`${option}.* would delete ${messages} unread .*the admin role`));
    assert.equal(answer.json.code, 'forbidden');
}

/** Stores a segment of about 1,000 bytes for each message. @param {string} queue @param {number} count */
async function push(queue, count) {
    for (let i = 0; i < count; i++) {
        assertDone(await post('service', 'push', { items: [{ queue, payload: randomBytes(950).toString('base64') }] }));
    }
}

/** A queue with three messages that are two hours old. @param {object} [options] */
async function oldQueue(options = {}) {
    const queue = unique();
    assertDone(await configure(queue, options, 'admin'));
    await push(queue, 3);
    await ageMessages(c.instance, queue, '2 hours');
    return queue;
}

/** @param {string} queue @param {string} group @param {number} batch */
async function consume(queue, group, batch) {
    assertDone(await get(`pop/queue/${queue}?consumerGroup=${group}&subscriptionMode=all&autoAck=true&batch=${batch}`));
}

describe('configure', { concurrency: 4 }, () => {
    for (const [stored, change, option, messages] of [
        [{}, { retentionEnabled: true, retentionSeconds: HOUR }, 'retentionSeconds', 3],
        [{}, { maxWaitTimeSeconds: HOUR }, 'maxWaitTimeSeconds', 3],
        [{}, { retentionEnabled: true, retentionBytes: 1500 }, 'retentionBytes', 2],
        [{}, { maxWaitTimeSeconds: HOUR, retentionKeepLast: 2 }, 'maxWaitTimeSeconds', 1],
        [{}, { profile: 'jobs', retentionSeconds: HOUR }, 'retentionSeconds', 3],
        [{ retentionSeconds: HOUR }, { retentionEnabled: true }, 'retentionEnabled', 3],
        [{ retentionBytes: 1 }, { retentionEnabled: true }, 'retentionEnabled', 3],
        [{ maxWaitTimeSeconds: DAY }, { maxWaitTimeSeconds: HOUR }, 'maxWaitTimeSeconds', 3],
        [{ maxWaitTimeSeconds: 1, retentionKeepLast: 3 }, { retentionKeepLast: null }, 'retentionKeepLast', 3],
        [{ retentionEnabled: true, retentionBytes: 1500, retentionKeepLast: 3 }, { retentionKeepLast: 1 }, 'retentionKeepLast', 2],
        [{ profile: 'jobs' }, { retentionSeconds: HOUR }, 'retentionSeconds', 3],
    ]) {
        it(`leaves ${JSON.stringify(change)} after ${JSON.stringify(stored)} to an admin`, async () => {
            const queue = await oldQueue(stored), before = await optionsOf(queue);
            assertRefused(await configure(queue, { ...change, leaseTime: 7 }), option, messages);
            assert.deepEqual(await optionsOf(queue), before);
            assertDone(await configure(queue, change, 'admin'));
            assertDone(await configure(queue, change));
        });
    }

    it('counts a message that would reach the limit within a minute', async () => {
        const queue = unique();
        await push(queue, 1);
        assertRefused(await configure(queue, { retentionEnabled: true, retentionSeconds: 30 }), 'retentionSeconds', 1);
    });

    it('allows what deletes nothing unread', async () => {
        const queue = await oldQueue();
        for (const options of [
            { ttl: 1, retentionSeconds: 1, retentionBytes: 1 },
            { retentionEnabled: true, retentionSeconds: DAY, retentionBytes: 100000, completedRetentionSeconds: 1 },
            { maxWaitTimeSeconds: 1, retentionKeepLast: 3 },
        ]) assertDone(await configure(queue, options));
        assertDone(await configure(unique(), { maxWaitTimeSeconds: 1 }));
    });

    it('goes by the slowest group, and leaves out newer messages', async () => {
        const queue = await oldQueue();
        await push(queue, 1);
        await consume(queue, 'fast', 4);
        await consume(queue, 'slow', 1);
        assertRefused(await configure(queue, { maxWaitTimeSeconds: HOUR }), 'maxWaitTimeSeconds', 2);
        await consume(queue, 'slow', 2);
        assertDone(await configure(queue, { maxWaitTimeSeconds: HOUR, retentionEnabled: true, retentionBytes: 1500 }));
    });

    it('needs no admin for from, which deletes nothing in the reader or its source', async () => {
        const source = await oldQueue({ retentionEnabled: true, completedRetentionSeconds: HOUR, maxWaitTimeSeconds: DAY });
        const reader = await oldQueue();
        await ageMessages(c.instance, reader, '2 days');
        const preview = await post('service', 'configure', { queue: reader, options: { from: source }, dryRun: true });
        assert.deepEqual([preview.status, preview.json.deletes], [200, undefined]);
    });
});

describe('the other routes', { concurrency: 4 }, () => {
    /** @param {string} queue */
    const file = (queue) => ({ queues: { [queue]: { options: { profile: 'jobs', maxWaitTimeSeconds: HOUR } } } });

    for (const [route, more] of [['apply', {}], ['apply', { dryRun: true }], ['definitions', {}]]) {
        it(`${route} ${JSON.stringify(more)} needs an admin`, async () => {
            const queue = await oldQueue({ profile: 'jobs' });
            assertRefused(await post('service', route, { ...file(queue), ...more }), 'maxWaitTimeSeconds', 3);
            assertDone(await post('admin', route, { ...file(queue), ...more }));
        });
    }

    it('a worker starts with the stored limits and a warning, so that it can run the jobs', async () => {
        const queue = await oldQueue({ profile: 'jobs' });
        const start = () => post('service', `workers/${unique()}/definitions`, file(queue));
        assert.match((await start()).json.warnings.map(({ text }) => text).join(), /maxWaitTimeSeconds.* would delete 3 unread/);
        assert.equal((await optionsOf(queue)).maxWaitTimeSeconds, 0);
        for (let i = 0; i < 3; i++) assert.equal((await get(`pop/queue/${queue}?autoAck=true&batch=1`)).status, 200);
        assert.deepEqual((await start()).json.warnings, []);
        assert.equal((await optionsOf(queue)).maxWaitTimeSeconds, HOUR);
    });

    for (const [what, route, prepare] of [
        ['a worker', () => `workers/${unique()}/definitions`, () => {}],
        ["a task's first use", () => 'definitions/create', (queue) => makeUnconfigured(c.instance, queue)],
    ]) {
        it(`${what} still sets the options that delete nothing`, async () => {
            const queue = await oldQueue({ profile: 'jobs' });
            await prepare(queue);
            assertDone(await post('service', route(), { queues: { [queue]: { options: { maxWaitTimeSeconds: HOUR, retryLimit: 0 } } } }));
            const { maxWaitTimeSeconds, retryLimit } = await optionsOf(queue);
            assert.deepEqual([maxWaitTimeSeconds, retryLimit], [0, 0]);
        });
    }

    it("a task's first use of a queue that its jobs have created goes on without the limits", async () => {
        const queue = await oldQueue({ profile: 'jobs' });
        await makeUnconfigured(c.instance, queue);
        const { warnings } = (await post('service', 'definitions/create', file(queue))).json;
        assert.match(warnings.map(({ text }) => text).join(), /this token cannot set .*maxWaitTimeSeconds/);
        assert.equal((await optionsOf(queue)).maxWaitTimeSeconds, 0);
    });

    it('SetQueueAttributes needs an admin', async () => {
        const sqs = new Sqs(c.queen), queue = await oldQueue({ profile: 'jobs' });
        const input = { QueueUrl: sqs.url(queue), Attributes: { MessageRetentionPeriod: '60' } };
        const refused = await sqs.call('SetQueueAttributes', input, { token: tokens.service });
        assert.deepEqual([refused.status, refused.code], [403, 'AccessDenied'], refused.text);
        assert.match(refused.text, /retentionSeconds.* would delete 3 unread .*the admin role/);
        assertDone(await sqs.call('SetQueueAttributes', input, { token: tokens.admin }));
    });
});
