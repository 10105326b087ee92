// The runner stops while an answer with a job is on its way.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { sleep, unique, until, useQueen } from '../../lib/queen.mjs';
import { holdJobs } from '../docs/held_answer.mjs';
import { startRelay } from '../docs/relay.mjs';
import { start } from './program.mjs';

describe('a runner that stops', { concurrency: true }, () => {
    const c = useQueen();

    for (const route of ['pop', 'ack']) {
        it(`gives back the job in a late answer to its ${route}`, async (t) => {
            const queue = unique();
            await c.queen.configure(queue, { profile: 'jobs', maxDeliveries: 1 });
            await c.queen.push(queue, route === 'ack' ? ['first', 'late'] : ['late']);
            const held = holdJobs(route);
            const QUEENCTL_URL = await startRelay(t, c.instance.url, held.intercept);
            const runner = start(c, ['work', queue, '--', 'true'], { env: { QUEENCTL_URL } });
            t.after(() => runner.child.kill('SIGKILL'));
            await until(() => held.release, () => `the answer\n${runner.err}`);

            runner.child.kill();
            await until(() => runner.err.includes('stopping'), 'the runner has begun to stop');
            await sleep(1000); // the delay of the answer
            held.release();
            assert.equal((await runner.ended).code, 0, runner.err);
            assert.equal((await c.queen.get(`/api/v1/jobs/${queue}/late`)).json.state, 'ready');
            await c.queen.take(queue, ['late']);
        });
    }
});
