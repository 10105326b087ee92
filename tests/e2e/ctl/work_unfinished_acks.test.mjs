// queenctl work repeats an ack that the broker has not finished by its deadline.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { jobQueue } from '../../lib/jobs.mjs';
import { useQueen } from '../../lib/queen.mjs';
import { answer, routeOf, startRelay } from '../docs/relay.mjs';
import { startHandler, startWorker } from './worker.mjs';

describe('queenctl work with an unfinished ack', () => {
    const c = useQueen({ workers: 1 });

    it('sends it again, and runs the job once', async (t) => {
        const errors = ['timeout: the ack was not applied before the deadline', 'outcome_unknown: the ack may or may not have applied'];
        const queue = await jobQueue(c.queen, ['a']), handler = await startHandler(t);
        const url = await startRelay(t, c.instance.url, (request, response) => {
            if (routeOf(request) !== 'ack' || errors.length === 0) return false;
            answer(200, { results: [{ success: false, error: `${errors.shift()}; send it again` }], next: null })(response);
            return true;
        });
        const worker = startWorker(t, c, queue, ['--post', handler.url, '--url', url]);
        assert.deepEqual(await worker.outcomes(1), ['a completed']);
        assert.deepEqual([errors, handler.calls.length], [[], 1]);
        assert.equal((await c.queen.get(`/api/v1/resources/queues/${queue}/why`)).json.pending, 0);
    });
});
