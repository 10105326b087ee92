// queenctl jobs run --cause.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { consumerOf, deadLetters } from '../../lib/dead_jobs.mjs';
import { jobQueue, jobRoutes } from '../../lib/jobs.mjs';
import { useQueen } from '../../lib/queen.mjs';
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

it('refuses a cause that is empty, or goes with ids or another state', async () => {
    const queue = await jobQueue(c.queen, ['a']);
    await finish(c, ['jobs', 'run', queue, '--cause', '', '--yes'], { code: 2 });
    const withId = await finish(c, ['jobs', 'run', queue, 'a', '--cause', 'x'], { code: 2 });
    assert.match(withId.err, /either job ids or --cause/);
    const answer = await jobRoutes(c.queen, queue).all('run', 'retrying', { cause: 'x' });
    assert.deepEqual([answer.status, answer.json.error], [400, 'cause needs the state dead']);
});
