// A job that a move of the cursor brings back waits for its flow again.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { flowKey } from '../../lib/flow_key.mjs';
import { endCooldowns } from '../../lib/internals/flow_rows.mjs';
import { HOUR, purgeHashes, wide } from '../../lib/jobs.mjs';
import { until, useQueen } from '../../lib/queen.mjs';

/** @typedef {Awaited<ReturnType<typeof flowKey>>} Flow */

const c = useQueen();
const ONE = { concurrency: 1 };
const G = { consumerGroup: 'g' }, H = { consumerGroup: 'h' };

/** @param {string} path @param {object} body */
async function post(path, body) {
    const answer = await c.queen.post(`/api/v1/${path}`, body);
    assert.equal(answer.json.success, true, answer.text);
}

/** @type {(flow: Flow, target?: object, group?: string) => Promise<void>} */
const seek = ({ queue }, target = { timestamp: new Date(0) }, group = 'g') => post(`consumer-groups/${group}/queues/${queue}/seek`, target);
/** @type {(flow: Flow, offset: number) => Promise<void>} */
const position = ({ queue }, offset) => post('transaction', { positions: [{ queue, partition: 'Default', ...G, offset }] });

/** Completes the jobs one at a time, and checks that no other can start beside each. @param {Flow} flow @param {string} ids */
async function runsAlone(flow, ids) {
    for (const id of ids) {
        const { messages } = (await c.queen.pop(flow.queue, { ...G, ...wide(9), wait: true, timeout: 20000 })).json;
        assert.deepEqual(messages.map(({ transactionId, data }) => [transactionId, data]), [[id, id]]);
        await flow.ack(messages[0]);
    }
}

/** @param {object} limit @param {object} [options] of the queue */
async function completed(limit, options) {
    const flow = await flowKey(c.queen, options);
    await flow.push('abc', limit);
    await runsAlone(flow, 'abc');
    await flow.is({});
    return flow;
}

describe('the jobs of a flow that come again', { concurrency: 4 }, () => {
    for (const [way, rewind] of Object.entries({
        'a seek': seek,
        'a position': (/** @type {Flow} */ flow) => position(flow, 0),
        'two seeks': (/** @type {Flow} */ flow) => seek(flow).then(() => seek(flow)),
        'a seek to jobs without hashes': (/** @type {Flow} */ flow) => purgeHashes(c.instance, flow.queue).then(() => seek(flow)),
    })) {
        it(`run one at a time after ${way}`, async () => {
            const flow = await completed(ONE);
            await rewind(flow);
            await flow.is({ a: 'open', b: 'held', c: 'held' });
            for (const place of [{}, { offset: 1 }]) {
                const { state, history } = (await flow.jobs.get('b', place)).json;
                assert.deepEqual([state, history.map(({ outcome }) => outcome)], ['held', ['completed']]);
            }
            await runsAlone(flow, 'abc');
            await flow.is({});
            assert.deepEqual([(await flow.jobs.list()).json.counts.completed, (await c.queen.pop(flow.queue, G)).status], [3, 204]);
        });
    }

    it('keep their own payloads if they were released together', async () => {
        const flow = await flowKey(c.queen), payloads = { a: 'x'.repeat(300), b: crypto.randomUUID().repeat(500), c: 1, d: 'y'.repeat(300000) };
        await c.queen.pushItems(Object.entries(payloads).map(([id, payload]) => flow.item(id, { concurrency: 3 }, { payload })));
        for (const id of 'abcd') await flow.ack(await flow.take(id, G));
        await flow.is({});
        await flow.push('uvw', { concurrency: 3 });
        await flow.is({ u: 'open', v: 'open', w: 'open' });
        await seek(flow);
        for (const [id, payload] of Object.entries(payloads)) assert.equal((await flow.jobs.get(id)).json.data, payload);
        assert.equal((await flow.jobs.list()).json.counts.held, 4);
    });

    it('wait for their flows after retentionKeepLast has split their segment', async () => {
        const flow = await flowKey(c.queen);
        await flow.push('abc', { concurrency: 3 });
        for (const id of 'abc') await flow.ack(await flow.take(id, G));
        await flow.is({});
        await flow.push('uvw', { concurrency: 3 });
        await flow.is({ u: 'open', v: 'open', w: 'open' });
        await c.queen.configure(flow.queue, { retentionEnabled: true, retentionBytes: 1, retentionKeepLast: 5 });
        await until(async () => (await c.queen.post('/api/v1/fetch', { entries: [{ queue: flow.queue, partition: 'Default', offset: 1 }] })).json.entries[0].logStartOffset === 1, 'a is deleted');
        await seek(flow);
        await flow.is({ u: 'open', v: 'open', w: 'open', b: 'held', c: 'held' });
    });

    it('keep their order if the cursor goes back in steps', async () => {
        const flow = await completed(ONE);
        await flow.push('u', ONE);
        await flow.is({ u: 'open' });
        for (const offset of [2, 1, 0]) await position(flow, offset);
        await runsAlone(flow, 'uabc');
    });

    it('wait for the jobs that they follow', async () => {
        const flow = await flowKey(c.queen);
        await flow.push('a');
        await flow.push('bc', { after: 'completed' });
        await runsAlone(flow, 'abc');
        await flow.is({});
        await seek(flow);
        await flow.is({ a: 'open', b: 'held', c: 'held' });
        await runsAlone(flow, 'abc');
    });

    it('wait for a cooldown', async () => {
        const flow = await flowKey(c.queen);
        await flow.push('a', { ...ONE, cooldownSeconds: HOUR });
        await runsAlone(flow, 'a');
        await flow.is({ a: 'cooling' });
        await seek(flow);
        assert.equal((await flow.jobs.get('a')).json.state, 'held');
        await endCooldowns(c.instance, flow.key);
        await runsAlone(flow, 'a');
    });

    it('share the places among the groups, and finish a chain in both', async () => {
        const flow = await flowKey(c.queen);
        for (const group of [G, H]) await c.queen.pop(flow.queue, group);
        await flow.push('ab', { after: 'completed' });
        for (const id of 'ab') for (const group of [G, H]) await flow.ack(await flow.take(id, group));
        await flow.is({});
        for (const group of 'gh') await seek(flow, undefined, group);
        for (const id of 'ab') await Promise.all([G, H].map(async (group) => flow.ack(await flow.take(id, group))));
        await flow.is({});
    });

    for (const [how, undo] of Object.entries({
        'a seek to the end': (/** @type {Flow} */ flow) => seek(flow, { toEnd: true }),
        'a position': (/** @type {Flow} */ flow) => position(flow, 3),
        'a clear': (/** @type {Flow} */ flow) => c.queen.request('DELETE', `/api/v1/queues/${flow.queue}/clear`),
    })) {
        it(`neither run nor fail after ${how}`, async () => {
            const flow = await completed(ONE, { jobHistory: false });
            await seek(flow);
            await flow.is({ a: 'open', b: 'held', c: 'held' });
            await undo(flow);
            await flow.is({});
            assert.deepEqual([(await flow.jobs.list()).json.counts.cancelled, (await c.queen.pop(flow.queue, G)).status], [0, 204]);
        });
    }

    it('stay cancelled through another seek', async () => {
        const flow = await completed(ONE);
        await seek(flow);
        assert.equal((await flow.jobs.cancel('b')).json.changed, true);
        await seek(flow);
        await runsAlone(flow, 'ac');
        await flow.is({ b: 'failed' });
    });
});

describe('a dead job beside a running one of its flow', { concurrency: 3 }, () => {
    async function deadAndRunning() {
        const flow = await flowKey(c.queen);
        await flow.push('ab', ONE);
        await flow.ack(await flow.take('a', G), 'dlq');
        await flow.take('b', G);
        return flow;
    }

    for (const isReplayed of [false, true]) {
        it(`waits for it after ${isReplayed ? 'its replay and ' : ''}a seek`, async () => {
            const flow = await deadAndRunning();
            if (isReplayed) await flow.jobs.run('a');
            await seek(flow);
            await runsAlone(flow, 'ba');
            await flow.is({});
            assert.deepEqual([(await flow.jobs.list()).json.counts.dead, (await c.queen.pop(flow.queue, G)).status], [0, 204]);
        });
    }

    it('is dead again after a seek back and one to the end', async () => {
        const flow = await deadAndRunning();
        await seek(flow);
        await flow.take('b', G);
        await c.queen.post('/api/v1/dlq/replay', { queue: flow.queue, dryRun: true }); // settles the dead letters
        await seek(flow, { toEnd: true });
        await flow.is({ a: 'failed', b: 'failed' });
        assert.equal((await flow.jobs.get('a')).json.state, 'dead');
    });
});
