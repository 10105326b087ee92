// A waiting job says when a pause or a cooldown holds it back.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { HOUR, jobQueue, jobRoutes, workOff } from '../../lib/jobs.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { finish } from '../ctl/program.mjs';

const c = useQueen();

it('tells a cooldown from a place that is in use', async () => {
    const queue = await jobQueue(c.queen, []), flow = { key: unique('flow'), concurrency: 1, cooldownSeconds: HOUR };
    const waiting = async () => (await jobRoutes(c.queen, queue).get('b')).json.flow;
    await c.queen.pushItems(['a', 'b'].map((transactionId) => ({ queue, transactionId, payload: 1, flow })));
    assert.deepEqual(await waiting(), { ...flow, waitsFor: 'place' });
    await workOff(c.queen, queue, 1);
    await until(async () => (await waiting()).inCooldown, 'the cooldown shows');
    assert.match((await finish(c, ['jobs', 'show', queue, 'b'])).out, /waits for a cooldown/);
});

it('names the pause of its queue or its group', async () => {
    const queue = await jobQueue(c.queen, ['done', 'a']), jobs = jobRoutes(c.queen, queue, { consumerGroup: 'g' });
    const pauses = async () => (await jobs.list()).json.jobs.map((job) => job.pausedBy);
    await (await c.queen.take(queue, ['done'], { consumerGroup: 'g', subscriptionMode: 'all', batch: 1 })).complete();
    assert.deepEqual(await pauses(), [undefined, undefined]);
    await finish(c, ['pause', queue, '--group', 'g']);
    assert.deepEqual(await pauses(), ['group', undefined]);
    await c.queen.configure(queue, { paused: true });
    assert.deepEqual(await pauses(), ['queue', undefined]);
    assert.match((await finish(c, ['jobs', 'show', queue, 'a'])).out, /paused: +its queue/);
    assert.match((await finish(c, ['jobs', 'list', queue])).err, /The queue is paused/);
});
