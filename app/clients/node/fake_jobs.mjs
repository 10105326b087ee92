// Jobs for an application's unit tests.
import { Jobs } from './jobs.mjs';

/**
 * @import { Around, TaskHandler, Work } from './tasks/task_handlers.mjs'
 * @import { AddedJob, AddedSchedule } from './testing/fake_broker.mjs'
 * @import { AddOptions } from './types.mjs'
 */

/** @typedef {import('./testing/fake_run.mjs').Fake} Fake */

/**
 * A client that needs no broker. It keeps jobs in memory, and runs them only in run().
 * @example
 * const jobs = new FakeJobs();
 * await jobs.add('mail', { to: 'ada@example.com' });
 * await jobs.run({ mail: send });
 * assert.equal(jobs.added('mail')[0].state, 'completed');
 */
export class FakeJobs extends Jobs {
    #fake = super.fake();

    constructor() {
        super({ url: 'http://queen.invalid' });
    }

    /**
     * Empties the store. The result's restore() empties it again.
     * @returns {Fake}
     */
    fake() {
        this.#fake = super.fake();
        this.#fake.restore = () => {
            this.fake();
        };
        return this.#fake;
    }

    /**
     * Lists the jobs that were added, in any state, oldest first.
     * @param {string | { name: string } | TaskHandler} [task] or its name; by default, all
     * @returns {AddedJob[]}
     * @throws {TypeError} for anything else, such as the handler's function
     */
    added(task) {
        return this.#fake.added(task);
    }

    /**
     * Lists the schedules that are set. They add no jobs. run() sets those of a task's definition.
     * @returns {AddedSchedule[]}
     */
    schedules() {
        return this.#fake.schedules();
    }

    /**
     * Makes one attempt at each job that waits now, whatever its delay.
     * An `after` job waits for its flow. A job that a handler adds waits for the next call.
     * @param {Work} [handlers] by default those of the started workers, with their `around`
     * @param {{ around?: Around }} [options] `around` wraps each attempt, as in a worker
     * @returns {Promise<void>}
     * @throws what a handler throws, and a TypeError for a result that is not JSON
     */
    run(handlers, options) {
        return this.#fake.run(handlers, options);
    }

    /**
     * Adds the job at once.
     * @param {unknown} _client is not used, so it can be any mock
     * @param {string} queue the queue's name
     * @param {unknown} payload any JSON value
     * @param {AddOptions} [options] the options of add()
     * @returns {Promise<string>} the job's id
     */
    addInTransaction(_client, queue, payload, options) {
        return this.add(queue, payload, options);
    }
}
