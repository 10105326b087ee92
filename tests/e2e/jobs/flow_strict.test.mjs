// Fixed turns, and replays that wait for their flow.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { flowKey } from '../../lib/flow_key.mjs';
import { passHours } from '../../lib/internals/clock.mjs';
import { outboxIsEmpty } from '../../lib/internals/outbox.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';

const c = useQueen({ workers: 1, env: { QUEEN_ENCRYPTION_KEY: 'ab'.repeat(32) } });
const LOCK = { concurrency: 1 }, STEP = { after: 'completed' };
const [G, H] = ['g', 'h'].map((consumerGroup) => ({ consumerGroup, subscriptionMode: 'all' }));
const push = (items) => c.queen.post('/api/v1/push', { items });
const letters = async (f) => (await c.queen.get(`/api/v1/dlq?queue=${f.queue}`)).json.messages.sort((a, b) => a.data.localeCompare(b.data));

async function post(path, body) {
    const answer = await c.queen.post(`/api/v1${path}`, body);
    assert.equal(answer.status, 200, answer.text);
}

async function replayEach(f, body) {
    for (const { id } of await letters(f)) await post(`/dlq/${id}/replay`, body);
}

/* The only ready job must have this payload. A replay may have another id. */
async function only(f, payload, group) {
    const { json } = await c.queen.pop(f.queue, { wait: true, timeout: 20000, batch: 10, partitions: 10, batchRetries: true, ...group });
    assert.deepEqual(json?.messages.map(({ data }) => data), [payload]);
    return json.messages[0];
}

/* The jobs `ids` are dead, and x has the lock. */
async function deadBehindLock(ids, options) {
    const f = await flowKey(c.queen, options);
    await f.push(`${ids}x`, LOCK);
    for (const id of ids) await f.ack(await f.take(id), 'dlq');
    return [f, await f.take('x')];
}

describe('a chain', { concurrency: 4 }, () => {
    for (const [way, add] of Object.entries({
        'one push': push,
        async SQL(items) {
            await c.queen.instance.psql(items.map(({ queue, transactionId, flow, delaySeconds }) => (
                `select queen.add('${queue}', '1', '${JSON.stringify({ transactionId, flow, delaySeconds })}')`)).join(';'));
            await until(() => outboxIsEmpty(c.queen.instance), 'the outbox is empty');
        },
    })) {
        it(`from ${way} waits for a delayed step, which keeps its turn when it is moved`, async () => {
            const f = await flowKey(c.queen);
            await add([f.item('a', STEP), f.item('b', STEP, { delaySeconds: 3600 }), f.item('c', STEP)]);
            await f.ack(await f.take('a'));
            await f.is({ b: 'held', c: 'held' });
            assert.deepEqual((await f.jobs.get('b')).json.flow, { key: f.key, ...STEP });
            await post(`/jobs/${f.queue}/b/move`, { delaySeconds: 0.3 });
            for (const id of 'bc') await f.ack(await f.take(id));
        });
    }

    it('keeps the turn of a step to which the timer routes give a new message', async () => {
        const f = await flowKey(c.queen);
        await push([f.item('a', STEP, { delaySeconds: 3600 }), f.item('b', STEP)]);
        await post('/timers', { operations: [{ op: 'reschedule', queue: f.queue, timerKey: 'a', txn: 'a', delayMs: 200, payload: btoa('1') }] });
        for (const id of 'ab') await f.ack(await f.take(id));
    });

    for (const keepId of [true, false]) {
        it(`gives a replayed step its old turn, with keepId: ${keepId}`, async () => {
            const f = await flowKey(c.queen);
            await f.push('ab', STEP);
            for (let i = 0; i < 2; i++) {
                await f.ack(await only(f, 'a'), 'dlq');
                await replayEach(f, { keepId });
            }
            for (const id of 'ab') await f.ack(await only(f, id));
            await f.is({});
        });
    }
});

describe('the replay of a job in a flow', { concurrency: 4 }, () => {
    for (const [how, replay] of Object.entries({
        async run(f) { for (const id of 'ab') assert.equal((await f.jobs.run(id)).json.state, 'held'); },
        'run all': (f) => f.jobs.all('run', 'dead'),
        'single copies': (f) => replayEach(f, {}),
        'single replays for the group': (f) => replayEach(f, { onlyFailedGroup: true }),
        'bulk copies': (f) => post('/dlq/replay', { queue: f.queue, onlyFailedGroup: false }),
        'bulk for the group': (f) => post('/dlq/replay', { queue: f.queue }),
    })) {
        it(`waits for a place, and mends the failure: ${how}`, async () => {
            const [f, running] = await deadBehindLock('ab', { encryptionEnabled: true });
            await f.push('z', STEP);
            await replay(f);
            await f.is({ a: 'held', b: 'held', x: 'open', z: 'held' });
            const { counts } = (await f.jobs.list()).json;
            assert.deepEqual([counts.held, counts.ready, counts.dead], [3, 0, 0]);
            await f.ack(running);
            for (const id of 'abz') await f.ack(await only(f, id));
            await f.is({});
        });
    }

    it('can be awaited, forced and cancelled, and keeps its history', async () => {
        const [f] = await deadBehindLock('ab');
        await f.jobs.all('run', 'dead');
        assert.deepEqual((await f.jobs.get('a')).json.flow, { key: f.key, ...LOCK, waitsFor: 'place' });
        const { counts, jobs } = (await f.jobs.list()).json;
        assert.deepEqual([counts.cancelled, counts.completed, jobs.map((job) => job.state)], [0, 0, ['running', 'held', 'held']]);
        const ended = f.jobs.get('a', { wait: true });
        await f.jobs.cancel('b');
        await f.jobs.run('a');
        await f.ack(await f.take('a'));
        const { state, history } = (await ended).json;
        assert.deepEqual([state, history.length, (await f.jobs.get('b')).json.state], ['completed', 2, 'cancelled']);
        await f.is({ b: 'failed', x: 'open' });
    });

    it('does not hold up a plain job of the same bulk replay', async () => {
        const [f] = await deadBehindLock('a');
        await f.push('p', {}, { flow: null });
        await f.ack(await f.take('p'), 'dlq');
        await post('/dlq/replay', { queue: f.queue, onlyFailedGroup: false });
        await only(f, 'p');
        await f.is({ a: 'held', x: 'open' });
    });

    it('stays in its flow in another job queue', async () => {
        const [f, running] = await deadBehindLock('a'), other = await flowKey(c.queen);
        await replayEach(f, { queue: other.queue });
        await f.is({ a: 'held', x: 'open' });
        await f.ack(running);
        await only(other, 'a');
    });

    it('from two requests at once runs each job once, and never two together', async () => {
        const [f, running] = await deadBehindLock('abcd');
        await Promise.all([f.jobs.all('run', 'dead'), post('/dlq/replay', { queue: f.queue, onlyFailedGroup: false }), f.ack(running)]);
        for (const id of 'abcd') await f.ack(await only(f, id));
        await f.is({});
    });

    for (const [how, path, isCancelled] of [
        ['from the queue', (f, group) => `${group}/queues/${f.queue}`],
        ['but for its subscription', (f, group) => `${group}/queues/${f.queue}?deleteMetadata=false`],
        ['everywhere', (f, group) => group],
        ['after a cancel of the replay', (f, group) => group, true],
    ]) {
        it(`goes with its group, which is removed ${how}`, async () => {
            const f = await flowKey(c.queen), consumerGroup = unique(), removed = { ...H, consumerGroup };
            await f.push('ax', LOCK);
            await f.push('z', STEP);
            const [good, bad] = [await f.take('a', G), await f.take('a', removed)];
            await Promise.all([f.ack(good), f.ack(bad, 'dlq')]);
            const running = await f.take('x', G);
            await f.jobs.run('a', { consumerGroup });
            if (isCancelled) await f.jobs.cancel('a', { consumerGroup });
            await c.queen.request('DELETE', `/api/v1/consumer-groups/${path(f, consumerGroup)}`);
            await f.is({ x: 'open', z: 'held' });
            assert.equal((await f.jobs.get('a', { consumerGroup: 'g' })).json.state, 'completed');
            await f.ack(running);
            await only(f, 'z', G);
        });
    }

    it('leaves the failure if its group is removed, and no other has completed the job', async () => {
        const f = await flowKey(c.queen);
        await f.push('ax', LOCK);
        await f.ack(await f.take('a', H), 'dlq');
        await f.take('x', H);
        await f.jobs.run('a');
        await c.queen.request('DELETE', `/api/v1/consumer-groups/h/queues/${f.queue}`);
        await f.is({ a: 'failed', x: 'open' });
    });

    it('reaches only its group, and mends only that failure', async () => {
        const f = await flowKey(c.queen);
        await f.push('ab', STEP);
        for (const job of [await f.take('a', G), await f.take('a', H)]) await f.ack(job, 'dlq');
        await f.jobs.run('a', { consumerGroup: 'g' });
        await f.ack(await f.take('a', G));
        await f.is({ a: 'failed', b: 'held' });
        assert.equal((await c.queen.pop(f.queue, H)).status, 204);
        await f.jobs.run('a', { consumerGroup: 'h' });
        await f.ack(await f.take('a', H));
        await only(f, 'b', G);
    });
});

describe('hours later', () => {
    it('a job whose message is gone still waits for a place', async () => {
        const f = await flowKey(c.queen, { completedRetentionSeconds: 3600, jobHistory: false });
        await f.push('ab', LOCK);
        for (const id of 'ab') await f.ack(await f.take(id), 'dlq');
        await f.is({ a: 'failed', b: 'failed' });
        await passHours(c.queen.instance, 2, false);
        await f.jobs.all('run', 'dead');
        for (const id of 'ab') await f.ack(await only(f, id));
        await f.is({});
    });
});
