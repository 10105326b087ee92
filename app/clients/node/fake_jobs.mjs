// Jobs for an application's unit tests.
import { Jobs } from './jobs.mjs';

/** @typedef {import('./testing/fake_run.mjs').Fake} Fake */

/** Keeps jobs in memory, and runs them only in run(). It has the calls of what jobs.fake() returns. */
export class FakeJobs extends Jobs {
    #fake = super.fake();

    constructor() {
        super({ url: 'http://queen.invalid' });
    }

    /** Empties the store, and so does its restore(). @returns {Fake} */
    fake() {
        this.#fake = Object.assign(super.fake(), { restore: () => void this.fake() });
        return this.#fake;
    }

    /** @param {Parameters<Fake['added']>} task */
    added(...task) {
        return this.#fake.added(...task);
    }

    schedules() {
        return this.#fake.schedules();
    }

    /** @param {Parameters<Fake['run']>} work */
    run(...work) {
        return this.#fake.run(...work);
    }

    /**
     * Adds the job at once, and does not use the client.
     * @param {unknown} _client
     * @param {Parameters<Jobs['add']>} job
     */
    addInTransaction(_client, ...job) {
        return this.add(...job);
    }
}
