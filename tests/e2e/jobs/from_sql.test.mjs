// The job and timer routes see a push from SQL as soon as it has committed.
import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { NamedTimers, OUTBOX_PATIENCE } from '../../lib/internals/named_timers.mjs';
import { outboxIsEmpty } from '../../lib/internals/outbox.mjs';
import { signal } from '../../lib/instance.mjs';
import { HOUR, jobQueue, jobRoutes } from '../../lib/jobs.mjs';
import { until, useQueen } from '../../lib/queen.mjs';

const timers = new NamedTimers();
// Without a notification and a fallback, only a request makes the keeper read the outbox.
const c = useQueen({ workers: 1, env: { ...timers.env, QUEEN_FALLBACK_POLL_MS: '60000' } });
const commit = (call) => c.instance.psql(`begin; set local queen.notify = off; select queen.${call}; commit`);
const push = (queue, delay = HOUR, id = 'x') => commit(`push('${queue}', null, '1', '${id}', ${delay})`);
const jobs = (queue) => jobRoutes(c.queen, queue);
const cancel = (queue) => ({ op: 'cancel', queue, timerKey: 'x' });
const move = (queue) => ({ op: 'schedule', queue, timerKey: 'x', txn: 'x', delaySeconds: 2 * HOUR, data: 2 });
const transact = (op) => c.queen.post('/api/v1/transaction', { timers: [op] });

describe('a job that SQL has just committed', () => {
    let empty; // made side by side, because each configure waits for the workers
    before(async () => { empty = await Promise.all(Array.from({ length: 32 }, () => jobQueue(c.queen, []))); });

    for (const [route, send, expected] of [
        ['get', (q) => jobs(q).get('x'), /"state":"scheduled"/],
        ['wait', (q) => jobs(q).get('x', { wait: true, timeout: 1 }), /"state":"scheduled"/],
        ['cancel', (q) => jobs(q).cancel('x'), /"state":"cancelled","changed":true/],
        ['run', (q) => jobs(q).run('x'), /"changed":true/],
        ['a list', (q) => jobs(q).list(), /"transactionId":"x"/],
        ['the counts', (q) => jobs(q).list({ limit: 0 }), /"scheduled":1/],
        ['a bulk cancel', (q) => jobs(q).all('cancel', 'scheduled').then(() => jobs(q).get('x')), /"state":"cancelled"/],
        ['the get of a timer', (q) => c.queen.get(`/api/v1/timers/${q}/x`), /"found":true/],
        ['a list of timers', (q) => c.queen.get(`/api/v1/timers/${q}`), /"timerKey":"x"/],
        ['a count of timers', (q) => c.queen.get(`/api/v1/timers/${q}?mode=count&prefix=x`), /"count":1/],
        ['the cancel of a timer', (q) => c.queen.request('DELETE', `/api/v1/timers/${q}/x`), /"cancelled"/],
        ['a move', (q) => c.queen.post('/api/v1/timers', [move(q)]), /"rescheduled"/],
        ['a cancel in a transaction', (q) => transact(cancel(q)), /"cancelled"/],
        ['a move in a transaction', (q) => transact(move(q)), /"rescheduled"/],
    ]) {
        it(`is seen by ${route}`, async (t) => {
            t.after(timers.hold(OUTBOX_PATIENCE));
            for (const store of [push, (queue) => commit(`push_unique('${queue}', 'key', '1', 'x', ${HOUR})`)]) {
                const queue = empty.pop();
                await store(queue);
                const answer = await send(queue);
                assert.match(answer.text, expected);
                assert.equal(answer.headers['queen-warning'], undefined);
            }
        });
    }

    it('is cancelled without a delay, also if its id is too long for a timer', async (t) => {
        t.after(timers.hold(OUTBOX_PATIENCE));
        const queue = empty.pop();
        for (const id of ['x', 'y'.repeat(1000)]) {
            await push(queue, null, id);
            assert.equal((await jobs(queue).cancel(id)).json.changed, true);
        }
        await c.queen.nothing(queue);
    });

    it('is not taken for an earlier job with its id', async (t) => {
        t.after(timers.hold(OUTBOX_PATIENCE));
        const queue = await jobQueue(c.queen, ['x']);
        await (await c.queen.take(queue, ['x'])).complete();
        await push(queue);
        assert.equal((await jobs(queue).get('x', { wait: true, timeout: 1 })).json.state, 'scheduled');
    });

    for (const [cause, patience, stall] of [
        ['the keeper is frozen', 'skip', (on) => signal(c.instance.pids().keeper, on ? 'SIGSTOP' : 'SIGCONT')],
        ['pushes are in maintenance', 'hold', (enabled) => c.queen.post('/api/v1/system/maintenance', { enabled })],
    ]) {
        it(`is not reported as missing while ${cause}`, async (t) => {
            const [queue, other] = [await jobQueue(c.queen, ['stored']), empty.pop()];
            const verdict = ({ status, headers }) => [status, /queen\.push/.test(headers['queen-warning'])];
            await until(() => outboxIsEmpty(c.instance), 'the outbox is empty');
            t.after(timers[patience](OUTBOX_PATIENCE));
            t.after(() => stall(false));
            await stall(true);
            await push(queue);
            const cancelled = transact(cancel(queue));
            assert.equal((await jobs(queue).get('x')).json.state, 'scheduled');
            const answer = await jobs(queue).cancel('x');
            assert.deepEqual([answer.status, answer.json.code], [503, 'job_in_outbox']);
            assert.deepEqual(verdict(await jobs(queue).list()), [200, true]);
            assert.deepEqual(verdict(await c.queen.get(`/api/v1/timers/${queue}/x`)), [200, true]);
            assert.deepEqual(verdict(await jobs(queue).cancel('stored')), [200, false]);
            assert.deepEqual(verdict(await jobs(queue).get('unknown')), [404, false]);
            assert.deepEqual(verdict(await jobs(other).list()), [200, false]);
            await stall(false);
            assert.match((await cancelled).text, /"cancelled"/);
        });
    }
});
