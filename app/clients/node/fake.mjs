// Jobs for an application's unit tests.
import { Attempt } from './attempt.mjs';
import { Broker } from './broker.mjs';
import { errorText } from './errors.mjs';
import { FakeBroker, WAITING } from './fake_broker.mjs';
import { checkHandlers } from './input.mjs';
import { Jobs } from './jobs.mjs';
import { installGuards, removeGuards } from './stray_errors.mjs';

const NOWHERE = 'http://queen.invalid';

/** Keeps jobs in memory, and runs them only in run(). */
export class FakeJobs extends Jobs {
    #memory;

    constructor() {
        const memory = new FakeBroker();
        super({ url: NOWHERE, fetch: memory.fetch });
        this.#memory = memory;
    }

    /** The jobs that were added, oldest first. @param {string} [queue] */
    added(queue) {
        return this.#memory.jobs.filter((job) => job.queue === (queue ?? job.queue));
    }

    /** The schedules that are set. They add no jobs. */
    schedules() {
        return this.#memory.schedules;
    }

    /**
     * Makes one attempt at each job that waits now, whatever its delay. An `after` job waits for its flow.
     * It throws what a handler throws, and for a result that is not JSON.
     * @param {import('./attempt.mjs').Handlers} handlers
     */
    async run(handlers) {
        checkHandlers(handlers);
        installGuards();
        await this.#runWaiting(handlers).finally(removeGuards);
    }

    /** @param {import('./attempt.mjs').Handlers} handlers */
    async #runWaiting(handlers) {
        const broker = new Broker(NOWHERE, undefined, this.#memory.fetch);
        const untried = new Set(Object.keys(handlers).flatMap((queue) => this.added(queue)));
        for (const job of untried) if (job.state === 'scheduled' && job.flow?.after) job.state = 'held';
        this.#memory.release();
        for (let job; (job = [...untried].find(({ state }) => WAITING.includes(state)));) {
            untried.delete(job);
            Object.assign(job, { state: 'running', attempts: job.attempts + 1 });
            const { queue } = job, last = job.failures >= this.#memory.optionsOf(queue).retryLimit, data = JSON.parse(JSON.stringify(job.payload));
            const attempt = new Attempt(broker, { queue, transactionId: job.id, deliveryAttempt: job.attempts, leaseId: '', consumerGroup: '', offset: 0, data });
            const { status, resultJson, thrown, delaySeconds } = await attempt.run(handlers[queue], last, (loss) => { throw new TypeError(loss); });
            if (job.state === 'cancelled') continue;
            if (status === 'completed') Object.assign(job, { state: status, result: resultJson && JSON.parse(resultJson) });
            else if (status === 'retry') Object.assign(job, { state: 'retrying', delaySeconds });
            else Object.assign(job, { state: last || status === 'dlq' ? 'dead' : 'retrying', failures: job.failures + 1, lastError: errorText(thrown) });
            this.#memory.release();
            if (status === 'failed' || status === 'dlq') throw thrown;
        }
    }

    /**
     * Adds the job at once, and does not use the client.
     * @param {unknown} _client
     * @param {Parameters<Jobs['add']>} job
     */
    addInTransaction(_client, ...job) {
        return this.add(...job);
    }

    /** Returns at once. @param {Parameters<Jobs['wait']>} job */
    wait(...job) {
        return this.get(job[0], job[1]);
    }

    /** @returns {never} */
    work() {
        throw new Error('FakeJobs has no worker; call run(handlers)');
    }
}
