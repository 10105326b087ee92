// A job queue with a job in each place where one can wait.
import assert from 'node:assert/strict';
import { flowKey } from './flow_key.mjs';
import { HOUR } from './jobs.mjs';
import { deleteOld, makeOld } from './old_queue.mjs';

/** The state of each job that waitingJobs() adds, by its id. */
export const WAITING_STATES = {
    replayed: 'ready',
    retrying: 'retrying',
    scheduled: 'scheduled',
    held: 'held',
    'delayed-in-flow': 'scheduled',
    debounced: 'scheduled',
    cancelled: 'cancelled',
};

/**
 * Sets a timer as the packages' debounce does.
 * @param {import('./queen.mjs').Queen} queen
 * @param {{queue: string, timerKey: string, data: unknown}} timer
 * @param {object} [options] of the request
 */
export async function debounce(queen, timer, options) {
    const operations = [{ op: 'schedule', txn: timer.timerKey, delaySeconds: HOUR, ...timer }];
    const answer = await queen.post('/api/v1/timers', { operations }, options);
    assert.equal(answer.status, 200, answer.text);
}

/**
 * Resolves to the name of the new queue. Retention has deleted the message of its replayed job.
 * @param {import('./queen.mjs').Queen} queen
 * @param {unknown} payload of every job
 * @param {object} [options] of the queue
 */
export async function waitingJobs(queen, payload, options) {
    const flow = await flowKey(queen, { retryDelay: 1000 * HOUR, retryDelayMax: 1000 * HOUR, ...options });
    const { queue, jobs } = flow;
    await queen.pushItems([{ queue, transactionId: 'replayed', payload }]);
    await flow.ack(await flow.take('replayed'), 'dlq');
    await makeOld(queen.instance, queue);
    await deleteOld({ queen, instance: queen.instance }, queue);

    await queen.pushItems([
        flow.item('retrying', { concurrency: 1 }, { payload }),
        flow.item('held', { concurrency: 1 }, { payload }),
        flow.item('delayed-in-flow', { concurrency: 1 }, { payload, delaySeconds: HOUR }),
        { queue, transactionId: 'scheduled', payload, delaySeconds: HOUR, headers: { kind: 'reminder' } },
        { queue, transactionId: 'cancelled', payload, delaySeconds: HOUR },
    ]);
    await flow.ack(await flow.take('retrying'), 'failed');
    await debounce(queen, { queue, timerKey: 'debounced', data: payload });
    assert.equal((await jobs.cancel('cancelled')).status, 200);
    assert.equal((await jobs.run('replayed')).status, 200);
    return queue;
}
