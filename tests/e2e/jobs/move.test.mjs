// Giving a waiting job another time, over HTTP and with queenctl.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ackOf, jobQueue, jobRoutes } from '../../lib/jobs.mjs';
import { unique, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';
import { finish } from '../ctl/program.mjs';

const HOUR = { delaySeconds: 3600 }, SOON = { delaySeconds: 0.2 };
const deliverAt = new Date(Date.now() + 86400000).toISOString();

describe('moving a job', () => {
    const c = useQueen();

    async function queueWith(items, options) {
        const queue = await jobQueue(c.queen, [], options), jobs = jobRoutes(c.queen, queue);
        const push = async (more) => (await c.queen.post('/api/v1/push', { items: more.map((item) => ({ queue, payload: 1, transactionId: 'a', ...item })) })).json;
        await push(items);
        return {
            queue, jobs, push,
            move: (id, body, query = '') => c.queen.post(`/api/v1/jobs/${queue}/${id}/move${query}`, body),
            take: async () => (await c.queen.pop(queue, { wait: true, timeout: 20000 })).json.messages[0],
        };
    }
    const outcome = ({ status, json }) => [status, json.state];
    const ack = (...args) => c.queen.post('/api/v1/ack', ackOf(...args));

    it('changes only the time of a scheduled job, which a wait follows', async () => {
        const { jobs, push, move, take } = await queueWith([{ ...HOUR, headers: { h: 'x' }, uniqueKey: 'k' }]);
        const before = (await jobs.get('a')).json, waited = jobs.get('a', { wait: true });
        await quiet(c.instance);
        for (const answer of await Promise.all([1, 2, 3].map(() => move('a', { deliverAt })))) assert.deepEqual(outcome(answer), [200, 'scheduled']);
        const after = (await jobs.get('a')).json;
        assert.deepEqual([Date.parse(after.runAt), { ...after, runAt: before.runAt }], [Date.parse(deliverAt), before]);
        for (const item of [HOUR, { transactionId: 'b', uniqueKey: 'k', deliverAt }]) assert.equal((await push([item]))[0].status, 'duplicate');
        await move('a', {}, '?deliverAt=2001-01-01');
        await ack(await take(), 'completed');
        assert.equal((await waited).json.state, 'completed');
    });

    for (const partition of ['Default', 'p']) it(`keeps the used retries of a retrying job in the partition ${partition}`, async () => {
        const { jobs, move, take } = await queueWith([{ partition }], { retryLimit: 2 });
        await ack(await take(), 'failed', HOUR);
        assert.deepEqual(outcome(await move('a', { deliverAt })), [200, 'retrying']);
        assert.equal(Date.parse((await jobs.get('a')).json.runAt), Date.parse(deliverAt));
        await move('a', SOON);
        assert.deepEqual([(await take()).deliveryAttempt, (await jobs.get('a')).json.retriesLeft], [2, 1]);
    });

    it('keeps the flow, and the order of its after jobs', async () => {
        const key = unique(), last = { key, after: 'ended' };
        const { jobs, move, take } = await queueWith([{ ...HOUR, flow: { key } }, { ...HOUR, transactionId: 'b', flow: { key, concurrency: 1 } },
            { transactionId: 'c', flow: last }, { transactionId: 'd', flow: last }]);
        await move('a', SOON);
        const first = await take();
        for (const [id, delaySeconds] of [['b', 0], ['c', 3600]]) assert.deepEqual(outcome(await move(id, { delaySeconds })), [200, delaySeconds ? 'scheduled' : 'held']);
        await quiet(c.instance);
        assert.deepEqual((await jobs.get('b')).json.flow, { key, concurrency: 1, waitsFor: 'place' });
        await ack(first, 'completed');
        for (const id of ['b', 'c', 'd']) {
            if (id === 'c') await move(id, SOON);
            const job = await take();
            assert.equal(job.transactionId, id);
            await ack(job, 'completed');
        }
    });

    it('refuses every other state, and a bad time', async () => {
        const states = ['completed', 'dead', 'running', 'ready'];
        const { jobs, move, take } = await queueWith([...states.map((transactionId) => ({ transactionId })), { ...HOUR, transactionId: 'cancelled' }, HOUR]);
        for (const status of ['completed', 'dlq']) await ack(await take(), status);
        await take();
        await jobs.cancel('cancelled');
        for (const state of [...states, 'cancelled']) assert.deepEqual(outcome(await move(state, HOUR)), [409, state]);
        assert.equal((await move('unknown', HOUR)).status, 404);
        for (const body of [{}, { delaySeconds: null }, { ...HOUR, deliverAt }, { delaySeconds: 'soon' }, { delaySeconds: true }, { delaySeconds: 'null' }, { delaySeconds: 1e300 },
            { deliverAt: 'soon' }, { deliverAt: '9999-01-01' }, { ...HOUR, payload: 2 }]) {
            const { status, json } = await move('a', body);
            assert.match(`${status} ${json.error}`, new RegExp(`^400 .*${Object.keys(body).at(-1) ?? 'delaySeconds'}`));
        }
        const delayed = await queueWith([{}], { delayedProcessing: 3600 });
        assert.match((await delayed.move('a', SOON)).json.error, /delayedProcessing/);
    });

    it('is a command of queenctl', async () => {
        const { queue, jobs, take } = await queueWith([HOUR]);
        assert.equal((await finish(c, ['jobs', 'move', queue, 'a', '--at', deliverAt])).out, 'Job a was moved.\n');
        assert.equal(Date.parse((await jobs.get('a')).json.runAt), Date.parse(deliverAt));
        await assert.rejects(finish(c, ['jobs', 'move', queue, 'a']), /--delay or --at is required/);
        await finish(c, ['jobs', 'move', queue, 'a', '--delay', '0s']);
        assert.equal((await take()).transactionId, 'a');
    });
});
