// Jobs that are cancelled before they reach the log: by the timer routes, and under an id that is used again.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { HOUR, jobQueue, jobRoutes } from '../../lib/jobs.mjs';
import { unique, useQueen } from '../../lib/queen.mjs';
import { finish } from '../ctl/program.mjs';

const c = useQueen();
const schedule = (queue, transactionId, payload, more) => c.queen.pushItems([{ queue, transactionId, payload, delaySeconds: HOUR, ...more }]);

const WAYS = {
    'DELETE': (queue) => c.queen.request('DELETE', `/api/v1/timers/${queue}/a`),
    'an operation': (queue) => c.queen.post('/api/v1/timers', { operations: [{ op: 'cancel', queue, timerKey: 'a' }] }),
    'a transaction': (queue) => c.queen.post('/api/v1/transaction', { timers: [{ op: 'cancel', queue, timerKey: 'a' }] }),
    'queenctl': (queue) => finish(c, ['timers', 'cancel', queue, 'a', '--yes']),
};

for (const [way, cancel] of Object.entries(WAYS)) {
    it(`keeps a job whose timer is cancelled by ${way}, also in its flow`, async () => {
        const queue = await jobQueue(c.queen, []), key = unique('flow');
        await schedule(queue, 'a', 'first', { flow: { key } });
        await cancel(queue);
        const { jobs } = (await c.queen.get(`/api/v1/flows/${key}`)).json;
        for (const job of [(await jobRoutes(c.queen, queue).get('a')).json, jobs[0]]) {
            assert.deepEqual([job.state, job.reason, job.data], ['cancelled', null, 'first']);
        }
    });
}

it('keeps nothing of a timer in an ordered queue', async () => {
    const queue = unique('ordered');
    await c.queen.configure(queue);
    await schedule(queue, 'a', 'first');
    await WAYS.DELETE(queue);
    await c.queen.configure(queue, { profile: 'jobs' });
    assert.deepEqual((await jobRoutes(c.queen, queue).list()).json.jobs, []);
});

it('shows each cancelled job by its cancelledId, after its id was added again', async () => {
    const queue = await jobQueue(c.queen, []), jobs = jobRoutes(c.queen, queue);
    for (const payload of ['first', 'second']) {
        await schedule(queue, 'a', payload);
        await jobs.cancel('a');
    }
    await schedule(queue, 'a', 'live');
    const cancelled = (await jobs.list({ state: 'cancelled' })).json.jobs;
    assert.equal(cancelled.length, 2);
    for (const { cancelledId, data } of cancelled) {
        const { json } = await jobs.get('a', { cancelledId, wait: true, timeout: 100 });
        assert.deepEqual([json.state, json.data], ['cancelled', data]);
    }
    const [{ cancelledId }] = cancelled;
    assert.equal((await jobs.get('a')).json.data, 'live');
    const { out } = await finish(c, ['jobs', 'show', queue, 'a', '--cancelled-id', cancelledId, '--json']);
    assert.equal(JSON.parse(out).data, cancelled[0].data);
    assert.equal((await jobs.get('other', { cancelledId })).status, 404);
    assert.equal((await jobs.get('a', { cancelledId, partition: 'other' })).status, 404);
    assert.equal((await jobs.get('a', { cancelledId: 'x' })).json.error, 'cancelledId must be a UUID');
    assert.equal((await jobs.get('a', { cancelledId, offset: 0 })).json.error, 'give either cancelledId or offset');
});
