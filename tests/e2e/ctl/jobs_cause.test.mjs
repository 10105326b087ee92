// queenctl jobs run and cancel with --cause or several ids, and the timers of retries.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { consumerOf, deadLetters } from '../../lib/dead_jobs.mjs';
import { ackOf, HOUR, jobQueue, jobRoutes, wide } from '../../lib/jobs.mjs';
import { unique, useQueen } from '../../lib/queen.mjs';
import { finish } from './program.mjs';

const c = useQueen();

it('replays the dead jobs of one cause and group under their ids', async () => {
    const queue = await jobQueue(c.queen, ['a', 'b', 'c']);
    const consumer = consumerOf(c.queen, queue);
    for (const error of ['order 12345 not found', 'declined', 'order 67890 not found']) {
        await consumer.handle('dlq', { once: false, error });
        await consumerOf(c.queen, queue, 'other').handle('dlq', { once: false, error });
    }
    const command = ['jobs', 'run', queue, '--group', 'g', '--cause', 'order <*> not found'];
    const dryRun = await finish(c, [...command, '--state', 'dead', '--dry-run']);
    assert.match(dryRun.err, /Jobs to run: 2 dead/);
    assert.equal((await finish(c, [...command, '--yes'])).out, 'Jobs made ready: 2.\n');
    for (const id of 'ac') assert.equal((await consumer.handle('completed')).id, id);
    assert.equal((await deadLetters(c.queen, queue)).length, 4);
});

it('runs or cancels the retrying jobs of one cause, also in a partition', async () => {
    const errors = { a: 'order 1 not found', b: 'declined', c: 'order 2 not found', d: 'order 3 not found', e: 'kept', f: 'kept' };
    const queue = await jobQueue(c.queen, ['a', 'b', 'c', 'e']), jobs = jobRoutes(c.queen, queue);
    for (const id of 'df') await c.queen.push(queue, [id], `partition ${id}`);
    for (let failed = 0; failed < 6;) {
        for (const message of (await c.queen.pop(queue, { wait: true, ...wide(6) })).json.messages) {
            await c.queen.post('/api/v1/ack', ackOf(message, 'failed', { error: errors[message.transactionId], delaySeconds: HOUR }));
            failed++;
        }
    }
    const { err, out } = await finish(c, ['jobs', 'run', queue, '--state', 'retrying', '--cause', 'order <*> not found', '--yes']);
    assert.match(err, /Jobs to run: 3 retrying/);
    assert.equal(out, 'Jobs made ready: 3.\n');
    assert.equal((await finish(c, ['jobs', 'cancel', queue, '--cause', 'declined', '--yes'])).out, 'Jobs cancelled: 1.\n');
    const states = await Promise.all(Object.keys(errors).map(async (id) => (await jobs.get(id)).json.state));
    assert.deepEqual(states, ['ready', 'cancelled', 'ready', 'ready', 'retrying', 'retrying']);
});

it('refuses a cause that is empty, or goes with ids or another state', async () => {
    const queue = await jobQueue(c.queen, ['a']);
    await finish(c, ['jobs', 'run', queue, '--cause', '', '--yes'], { code: 2 });
    const withId = await finish(c, ['jobs', 'run', queue, 'a', '--cause', 'x'], { code: 2 });
    assert.match(withId.err, /either job ids or --cause/);
    const answer = await jobRoutes(c.queen, queue).all('run', 'scheduled', { cause: 'x' });
    assert.deepEqual([answer.status, answer.json.error], [400, 'cause needs the state dead or retrying']);
});

it('names the jobs that a command with several ids has left alone', async () => {
    const queue = await jobQueue(c.queen, ['a', 'b', 'c']);
    const { out, err } = await finish(c, ['jobs', 'cancel', queue, 'a', 'no such', 'b', '--yes'], { code: 5 });
    assert.equal(out, 'Job a is now cancelled.\nJob b is now cancelled.\n');
    assert.match(err, /\nDone: 2 of 3 jobs\. Not done: \$'no such'\n$/);
    const stopped = await finish(c, ['jobs', 'run', unique(), 'a', 'b'], { code: 5 });
    assert.match(stopped.err, /\nDone: 0 of 2 jobs\. Not done: a b\n$/);
});

it('lists the timers of retries only on request', async () => {
    const queue = await jobQueue(c.queen, ['a']);
    await c.queen.pushItems([{ queue, transactionId: 'z', payload: 1, delaySeconds: HOUR }]);
    const [message] = (await c.queen.pop(queue, { wait: true })).json.messages;
    await c.queen.post('/api/v1/ack', ackOf(message, 'failed', { delaySeconds: HOUR }));
    const list = async (...more) => (await finish(c, ['timers', 'list', queue, '--limit', '1', ...more])).out;
    assert.match(await list(), /^KEY .*\nz .*\n$/);
    assert.match(await list('--retries'), /\nretry:/);
    assert.match(JSON.parse(await list('--json')).rows[0].timerKey, /^retry:/);
});
