// Pushing jobs with a flow, and when their key releases them.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { flowKey } from '../../lib/flow_key.mjs';
import { endCooldowns } from '../../lib/internals/flow_rows.mjs';
import { HOUR, ackOf, jobQueue } from '../../lib/jobs.mjs';
import { unique, useQueen } from '../../lib/queen.mjs';

const c = useQueen({ workers: 1 });
const transact = (...operations) => c.queen.post('/api/v1/transaction', { operations });
const pushSql = (queue, id, flow) => `select queen.push_flow('${queue}', '1', '${JSON.stringify(flow)}', '${id}');`;

describe('a key', { concurrency: 4 }, () => {
    it('fills its places in push order, and lets other keys pass', async () => {
        const f = await flowKey(c.queen);
        const [result] = await f.push('dcba', { concurrency: 2 });
        assert.deepEqual([result.status, result.flow], ['queued', { key: f.key, concurrency: 2 }]);
        const first = await f.take('d');
        await f.take('c');
        await f.push('x', { key: unique('other'), concurrency: 1 });
        await f.take('x');
        await f.is({ d: 'open', c: 'open', b: 'held', a: 'held' });
        await f.ack(first);
        await f.take('b');
        await f.is({ c: 'open', b: 'open', a: 'held' });
    });

    it('applies the limit of each job, after its own delay', async () => {
        const f = await flowKey(c.queen);
        await f.push('z', { concurrency: 9 }, { delaySeconds: HOUR });
        const items = [1, 3, 2, 9].map((concurrency, i) => f.item('abcd'[i], { concurrency }));
        await c.queen.post('/api/v1/push', { items });
        await f.is({ a: 'open', b: 'open', c: 'held', d: 'held', z: 'held' });
    });

    for (const [status, state] of [['completed', 'cooling'], ['dlq', 'failed']]) {
        it(`keeps a place for cooldownSeconds after the ack ${status}`, async () => {
            const f = await flowKey(c.queen);
            await f.push('ab', { concurrency: 1, cooldownSeconds: HOUR + 0.5 });
            await f.ack(await f.take('a'), status);
            await f.is({ a: state, b: 'held' });
            await endCooldowns(c.instance, f.key);
            await f.take('b');
            await f.is({ ...(state === 'failed' && { a: state }), b: 'open' });
        });
    }

    it('runs a chain in push order, from HTTP and from SQL', async () => {
        const f = await flowKey(c.queen, { jobHistory: false });
        await f.push('fed', { after: 'completed' });
        await c.instance.psql([...'cba'].map((id) => pushSql(f.queue, id, { key: f.key, after: 'completed' })).join(''));
        for (const id of 'fedcba') await f.ack(await f.take(id));
        await f.is({});
    });

    it('holds a final job in another queue for the members that a member adds', async () => {
        const f = await flowKey(c.queen);
        const final = await flowKey(c.queen, {}, f.key);
        await c.queen.post('/api/v1/push', { items: [final.item('z', { after: 'completed' }), f.item('a')] });
        const answer = await transact({ type: 'ack', ...ackOf(await f.take('a'), 'completed') },
            { type: 'push', items: [f.item('p', {}, { flow: null, delaySeconds: HOUR }), f.item('b', {}, { delaySeconds: HOUR })] });
        assert.deepEqual(answer.json.results.map((result) => result.flow), [undefined, undefined, { key: f.key }]);
        await f.is({ b: 'held', z: 'held' });
        await f.jobs.run('b');
        await f.ack(await f.take('b'));
        await final.take('z');
    });

    it('takes a repeat as a duplicate, which leaves nothing behind', async () => {
        const f = await flowKey(c.queen);
        const repeat = async () => assert.deepEqual((await f.push('pab', { concurrency: 1 })).map((r) => [r.status, r.flow.key]),
            Array(3).fill(['duplicate', f.key]));
        await f.push('p', {}, { flow: null });
        await f.take('p');
        await f.push('ab', { concurrency: 1 });
        const running = await f.take('a');
        await repeat();
        await f.is({ a: 'open', b: 'held' });
        await f.ack(running);
        await f.ack(await f.take('b'));
        await repeat();
        assert.match((await c.queen.post('/api/v1/push', { items: [f.item('p')] })).headers['queen-warning'], /a duplicate joins no flow/);
        assert.equal((await transact({ type: 'push', ...f.item('a') })).json.reason, 'duplicate');
        await f.is({});
    });
});

describe('a flow that cannot be stored', () => {
    async function refused(plain, item, error) {
        const items = [{ queue: plain, payload: 1 }, { payload: 1, ...item }];
        for (const answer of [await c.queen.post('/api/v1/push', { items }), await transact({ type: 'push', items })]) {
            assert.equal(answer.status, 400, answer.text);
            assert.match(answer.json.error, error);
        }
        assert.equal((await c.queen.pop(plain)).status, 204);
    }

    it('is refused with its field and limit, and nothing is stored', async () => {
        const { queue, key, is } = await flowKey(c.queen);
        for (const [error, flows] of [
            [/flow.key .*1 to 512/, [{}, { key: '' }, { key: {} }, { key: 'é'.repeat(257) }]],
            [/flow.concurrency .*1 to 10000/, [0, 1.5, 10001, 'x', [1]].map((concurrency) => ({ key, concurrency }))],
            [/flow.cooldownSeconds .*0 to 86400/, [-1, 86401, 'x'].map((cooldownSeconds) => ({ key, concurrency: 1, cooldownSeconds }))],
            [/flow.after must be "completed" or "ended"/, [{ key, after: 'done' }, { key, after: true }]],
            [/needs flow.concurrency/, [{ key, cooldownSeconds: 1 }]],
            [/not both/, [{ key, concurrency: 1, after: 'ended' }]],
            [/flow.limit is unknown/, [{ key, limit: 1 }]],
        ]) {
            for (const flow of flows) {
                await refused(queue, { queue, flow }, error);
                await assert.rejects(c.instance.psql(pushSql(queue, 'x', flow)), error);
            }
        }
        await refused(queue, { queue, flow: { key: 'a\0' } }, /flow.key/);
        await refused(queue, { queue, flow: { key }, uniqueKey: 'u' }, /flow or uniqueKey/);
        await refused(queue, { queue, flow: { key }, headers: { 'queen-unique-key': 'u' } }, /flow or uniqueKey/);
        await refused(queue, { queue, flow: { key }, partition: 'p' }, /flow or partition/);
        await is({});
    });

    it('is refused outside a job queue, also beside an item that maxSize applies to', async () => {
        const ordered = unique('ordered');
        const [plain, limited] = await Promise.all([jobQueue(c.queen, []), jobQueue(c.queen, [], { maxSize: 5 }), c.queen.configure(ordered)]);
        for (const queue of [ordered, unique('missing')]) {
            for (const other of [plain, limited]) await refused(other, { queue, flow: { key: 'k' } }, /flow needs a job queue/);
            await assert.rejects(c.instance.psql(pushSql(queue, 'x', { key: 'k' })), /flow needs a job queue/);
        }
    });
});
