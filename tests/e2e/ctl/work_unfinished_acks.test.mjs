// queenctl work repeats an ack that the broker has not finished by its deadline, and no ack that it has refused.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { jobQueue } from '../../lib/jobs.mjs';
import { ERROR_COMMITTED, ERROR_UNRESOLVABLE, useQueen } from '../../lib/queen.mjs';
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

    for (const error of [ERROR_COMMITTED, ERROR_UNRESOLVABLE]) {
        it(`does not send it again after "${error.split(':')[0]}"`, async (t) => {
            let acks = 0;
            const queue = await jobQueue(c.queen, ['a']), handler = await startHandler(t);
            const url = await startRelay(t, c.instance.url, (request, response) => {
                if (routeOf(request) !== 'ack' || ++acks > 1) return false;
                answer(200, { results: [{ success: false, error }], next: null })(response);
                return true;
            });
            const [report] = await startWorker(t, c, queue, ['--post', handler.url, '--url', url]).done(1);
            assert.deepEqual([report.ackError, acks], [error, 1]);
        });
    }
});
