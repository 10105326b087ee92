// What jobs.fake() returns: it shows the jobs in memory, and runs them.
import { checkOptions } from '../client/input.mjs';
import { errorText } from '../errors.mjs';
import { Attempt } from '../execution/attempt.mjs';
import { installGuards, removeGuards } from '../execution/stray_errors.mjs';
import { workOf } from '../tasks/task_handlers.mjs';
import { recordsOf, settingsOf } from '../worker/work_options.mjs';
import { WAITING } from './fake_broker.mjs';

export class Fake {
    #memory;
    #broker;
    /** The handlers of each started worker. @type {Set<import('../tasks/task_handlers.mjs').TaskHandler[]>} */
    #workers = new Set();

    /**
     * @param {import('./fake_broker.mjs').FakeBroker} memory
     * @param {import('../http/broker.mjs').Broker} broker which answers from it
     * @param {() => void} restore
     */
    constructor(memory, broker, restore) {
        this.#memory = memory;
        this.#broker = broker;
        /** Connects the Jobs to its broker again. */
        this.restore = restore;
    }

    /** The jobs that were added, oldest first. @param {string | { name: string }} [task] or its name */
    added(task) {
        const queue = Object(task).name ?? task;
        return this.#memory.jobs.filter((job) => job.queue === (queue ?? job.queue));
    }

    /** The schedules that are set. They add no jobs. */
    schedules() {
        return this.#memory.schedules;
    }

    /**
     * Stands in for jobs.work(), so that an application can start. Its handlers run only in run().
     * @param {import('../tasks/task_handlers.mjs').Work} handlers
     * @param {import('../tasks/task_handlers.mjs').WorkOptions} options
     */
    work(handlers, options) {
        if (!Array.isArray(handlers) || !handlers[0]?.handler)
            throw new Error(
                'FakeJobs has no worker except for a list of task handlers; call run(handlers)',
            );
        const [work, settings] = workOf(handlers, options),
            records = recordsOf(work);
        settingsOf(settings);
        this.#workers.add(records);
        return {
            stop: async () => void this.#workers.delete(records),
            healthy: () => this.#workers.has(records),
        };
    }

    /**
     * Makes one attempt at each job that waits now, whatever its delay. An `after` job waits for its flow.
     * It throws what a handler throws, and for a result that is not JSON.
     * @param {import('../tasks/task_handlers.mjs').Work} [handlers] by default those of the started workers, with their `around`
     * @param {{ around?: import('../tasks/task_handlers.mjs').Around }} [options]
     */
    async run(handlers, options = {}) {
        if (Array.isArray(handlers)) checkOptions(options, 'around');
        if (!handlers && (this.#workers.size === 0 || options?.around))
            throw new TypeError('run needs handlers, or a started worker and no arguments');
        const [work, { contain = true }] = handlers
            ? workOf(handlers, { around: options?.around })
            : [null, { contain: false }];
        const records = (work ? recordsOf(work) : [...this.#workers].flat()).sort(
            (a, b) => Number(b.priority) - Number(a.priority),
        );
        for (const { prepare } of records) if (prepare) await prepare(this.#broker);
        const active = records.filter(
            ({ queue, prepare }) => !(prepare && this.#memory.optionsOf(queue).paused),
        );
        if (contain) installGuards();
        try {
            await this.#runWaiting(
                new Map(active.map(({ queue, handler }) => [queue, handler])),
                contain,
            );
        } finally {
            if (contain) removeGuards();
        }
    }

    /** @type {(handlers: Map<string, any>, contain: boolean) => Promise<void>} */
    async #runWaiting(handlers, contain) {
        const untried = new Set([...handlers.keys()].flatMap((queue) => this.added(queue)));
        for (const job of untried)
            if (job.state === 'scheduled' && job.flow?.after) job.state = 'held';
        this.#memory.release();
        for (let job; (job = [...untried].find(({ state }) => WAITING.includes(state)));) {
            untried.delete(job);
            Object.assign(job, { state: 'running', attempts: job.attempts + 1 });
            const { queue } = job,
                last = job.failures >= this.#memory.optionsOf(queue).retryLimit,
                data = JSON.parse(JSON.stringify(job.payload));
            const delivery = {
                queue,
                transactionId: job.id,
                deliveryAttempt: job.attempts,
                leaseId: '',
                consumerGroup: '',
                offset: 0,
                data,
            };
            const attempt = new Attempt(
                this.#broker,
                { ...delivery, headers: { ...job.headers } },
                contain,
            );
            attempt.once = async () => true; // The fake cannot see a commit.
            const { status, resultJson, thrown, delaySeconds } = await attempt.run(
                handlers.get(queue),
                last,
                (loss) => {
                    throw new TypeError(loss);
                },
            );
            if (job.state === 'cancelled') continue;
            if (status === 'completed')
                Object.assign(job, { state: status, result: resultJson && JSON.parse(resultJson) });
            else if (status === 'retry') Object.assign(job, { state: 'retrying', delaySeconds });
            else
                Object.assign(job, {
                    state: last || status === 'dlq' ? 'dead' : 'retrying',
                    failures: job.failures + 1,
                    lastError: errorText(thrown),
                });
            this.#memory.release();
            if (status === 'failed' || status === 'dlq') throw thrown;
        }
    }
}
