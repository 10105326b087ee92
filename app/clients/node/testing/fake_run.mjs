// What jobs.fake() returns: it shows the jobs in memory, and runs them.
import { sendDefinitions } from '../client/definitions.mjs';
import { checkOptions } from '../client/input.mjs';
import { installGuards, removeGuards } from '../execution/stray_errors.mjs';
import { Task } from '../tasks/task.mjs';
import { workOf } from '../tasks/task_handlers.mjs';
import { recordsOf, settingsOf } from '../worker/work_options.mjs';
import { attemptJob } from './fake_attempt.mjs';
import { WAITING } from './fake_store.mjs';

/**
 * @import { Broker } from '../http/broker.mjs'
 * @import { Around, TaskHandler, Work, WorkOptions } from '../tasks/task_handlers.mjs'
 * @import { AddedJob, AddedSchedule, FakeBroker } from './fake_broker.mjs'
 */

/**
 * A wrong argument must not give an empty list, which would prove that nothing was added.
 * @param {any} task
 * @returns {string}
 */
function queueOf(task) {
    const name = typeof task === 'object' ? (task.name ?? task.queue) : task;
    if (typeof name !== 'string') throw new TypeError('added takes a task or the name of a queue');
    return name;
}

/** Shows and runs the jobs that a unit test has added. */
export class Fake {
    #memory;
    #broker;
    #ownTasks;
    /** @type {Set<TaskHandler[]>} the handlers of each started worker */
    #workers = new Set();

    /**
     * @param {FakeBroker} memory
     * @param {Broker} broker which answers from it
     * @param {() => void} restore
     * @param {WeakSet<object>} ownTasks those that add to this fake
     */
    constructor(memory, broker, restore, ownTasks) {
        this.#memory = memory;
        this.#broker = broker;
        this.#ownTasks = ownTasks;
        /** Connects the Jobs to its broker again. */
        this.restore = restore;
    }

    /**
     * Lists the jobs that were added, in any state, oldest first.
     * @param {string | { name: string } | TaskHandler} [task] or its name; by default, all
     * @returns {AddedJob[]}
     * @throws {TypeError} for anything else, such as the handler's function
     * @example
     * await signUp('ada@example.com');
     * assert.deepEqual(fake.added(mail)[0].payload, { to: 'ada@example.com' });
     */
    added(task) {
        const { store } = this.#memory;
        if (task == null) return [...store.jobs];
        const jobs = store.jobsOf(queueOf(task));
        const isForeign = task instanceof Task && !this.#ownTasks.has(task);
        if (isForeign && jobs.length === 0) {
            this.#broker.warn(
                `Queen warns: the task ${task.name} belongs to another client, ` +
                    'so this fake does not get its jobs',
            );
        }
        return jobs;
    }

    /**
     * Lists the schedules that are set. They add no jobs. run() sets those of a task's definition.
     * @returns {AddedSchedule[]}
     */
    schedules() {
        return this.#memory.schedules;
    }

    /**
     * Stands in for jobs.work(), so that an application can start. Its handlers run only in run().
     * @param {Work} handlers a list of task.handle(fn)
     * @param {WorkOptions} options all are checked, but only `around` applies
     * @throws {Error} for handlers by queue name, or a wrong option
     */
    work(handlers, options) {
        const areTasks = Array.isArray(handlers) && handlers[0]?.handler;
        if (!areTasks) {
            throw new Error(
                'FakeJobs has no worker except for a list of task handlers; call run(handlers)',
            );
        }
        const [work, settings] = workOf(handlers, options);
        const records = recordsOf(work);
        const { concurrency } = settingsOf(settings); // It refuses what a real worker would.
        const queues = records.map(({ queue }) => queue);
        const unlist = this.#memory.addWorker(queues, concurrency);
        this.#workers.add(records);
        return {
            stop: async () => {
                this.#workers.delete(records);
                unlist();
            },
            healthy: () => this.#workers.has(records),
        };
    }

    /**
     * Makes one attempt at each job that waits now, whatever its delay.
     * An `after` job waits for its flow. A job that a handler adds waits for the next call.
     * @param {Work} [handlers] by default those of the started workers, with their `around`
     * @param {{ around?: Around }} [options] `around` wraps each attempt, as in a worker
     * @returns {Promise<void>}
     * @throws what a handler throws, and a TypeError for a result that is not JSON
     * @example
     * await fake.run([mail.handle(send)]);
     * assert.equal(fake.added(mail)[0].state, 'completed');
     */
    async run(handlers, options = {}) {
        const { records, contain } = this.#workToRun(handlers, options);
        records.sort((a, b) => Number(b.priority) - Number(a.priority));
        for (const { queue, definition } of records) {
            if (!definition) continue;
            await sendDefinitions(this.#broker, 'definitions', { [queue]: definition });
        }
        const active = records.filter(({ queue }) => !this.#memory.optionsOf(queue).paused);
        if (contain) installGuards();
        try {
            await this.#runWaiting(active, contain);
        } finally {
            if (contain) removeGuards();
        }
    }

    /**
     * @param {Work | undefined} handlers
     * @param {{ around?: Around }} options
     */
    #workToRun(handlers, options) {
        const around = options?.around;
        if (handlers) {
            if (Array.isArray(handlers)) checkOptions(options, 'around');
            const [work, { contain = true }] = workOf(handlers, { around });
            return { records: recordsOf(work), contain };
        }
        if (this.#workers.size === 0 || around) {
            throw new TypeError('run needs handlers, or a started worker and no arguments');
        }
        return { records: [...this.#workers].flat(), contain: false };
    }

    /**
     * @param {TaskHandler[]} records
     * @param {boolean} contain
     */
    async #runWaiting(records, contain) {
        const { store } = this.#memory;
        const handlers = Object.fromEntries(records.map(({ queue, handler }) => [queue, handler]));
        const untried = new Set(records.flatMap(({ queue }) => store.jobsOf(queue)));
        for (const job of untried) {
            if (job.state === 'scheduled' && job.flow?.after) job.state = 'held';
        }
        store.release();
        for (;;) {
            const job = [...untried].find(({ state }) => WAITING.includes(state));
            if (!job) return;
            untried.delete(job);
            const settings = { broker: this.#broker, memory: this.#memory, contain };
            try {
                await attemptJob(job, handlers[job.queue], settings);
            } finally {
                store.release();
            }
        }
    }
}
