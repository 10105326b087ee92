// The calls that an application makes.
import { Callers } from './client/callers.mjs';
import {
    addJobs,
    changeJob,
    readFlow,
    readJob,
    waitForJob,
    writeAndCheck,
} from './client/calls.mjs';
import { warnOfPool } from './client/database.mjs';
import { checkBoolean, checkId, checkOptions } from './client/input.mjs';
import { itemOf, requiredTimeOf, splitJob, timerOf } from './client/items.mjs';
import { ignoreTransactions, refuseTransactions } from './client/transaction_guard.mjs';
import { pushInTransaction } from './client/transactions.mjs';
import { endpoint } from './execution/endpoint.mjs';
import { Broker } from './http/broker.mjs';
import { pathOf } from './http/paths.mjs';
import { Task } from './tasks/task.mjs';
import { workOf } from './tasks/task_handlers.mjs';
import { FakeBroker } from './testing/fake_broker.mjs';
import { Fake } from './testing/fake_run.mjs';
import { Worker } from './worker/worker.mjs';

/**
 * @import { QueueOptions } from './client/queues.mjs'
 * @import { Token } from './http/broker.mjs'
 * @import { Work, Worker as RunningWorker, WorkOptions } from './tasks/task_handlers.mjs'
 * @import { TaskOptions } from './tasks/task_options.mjs'
 * @import { Added, AddOptions, FlowStatus, Job, PageOptions } from './types.mjs'
 * @import { RunningJob, Transaction, When } from './types.mjs'
 */

const DEFAULT_URL = 'http://127.0.0.1:6632';

/**
 * @typedef {object} JobsOptions
 * @property {string | undefined} [url] The broker's address. The default is `QUEEN_URL`, or else
 *     `http://127.0.0.1:6632`.
 * @property {Token | undefined} [token] The default is `QUEEN_TOKEN`. A function is called for
 *     each request, and may be async.
 * @property {string | undefined} [group] The consumer group. The default is each queue's oldest.
 * @property {typeof globalThis.fetch | undefined} [fetch] Makes all requests, in place of the
 *     package's own client. Pass a wrapper or a mock here: the global `fetch` is never used.
 * @property {boolean | undefined} [shareAdds] Whether concurrent adds may share a request. By
 *     default they do, unless you pass `fetch`. Set it to true only if that function treats all
 *     callers alike.
 */

/** @typedef {ReturnType<typeof partsOf>} Parts */

/**
 * Returns all that a Jobs keeps for one broker, so that a fake can replace it as a whole.
 * @param {Broker} broker
 * @param {{ group?: string, fake?: Fake }} options
 */
function partsOf(broker, { group, fake }) {
    return { broker, callers: new Callers(broker, group), fake };
}

/**
 * A client of the Queen broker. Create one for the application, and define its tasks with it.
 * @example
 * const jobs = new Jobs();
 * const mail = jobs.define('mail', { retryLimit: 5 });
 * await mail.add({ to: 'ada@example.com' });
 * const worker = jobs.work([mail.handle(send)]);
 */
export class Jobs {
    /** @type {Parts} */
    #parts;
    #realParts;
    #tasks = new WeakSet();

    /**
     * Creates a client. It makes no request.
     * @param {JobsOptions} [options] The broker's address, the token and the consumer group.
     */
    constructor(options = {}) {
        const {
            url = process.env.QUEEN_URL || DEFAULT_URL,
            token = process.env.QUEEN_TOKEN,
            group,
            fetch,
            shareAdds,
            ...others
        } = options;
        if (Object.keys(others).length > 0) {
            console.warn(
                'Queen warns: new Jobs() ignores all but an object with ' +
                    'url, token, group, fetch and shareAdds',
            );
        }
        if (shareAdds != null) checkBoolean('shareAdds', shareAdds);
        this.#realParts = partsOf(new Broker(url, token, fetch, shareAdds), { group });
        this.#parts = this.#realParts;
        // Programs may call get without its object.
        Reflect.set(this, 'get', (/** @type {unknown[]} */ ...values) =>
            Object.getPrototypeOf(this).get.apply(this, values),
        );
    }

    /**
     * Declares a task. It makes no request, so you can call it when a module loads.
     * @template [Input=unknown] What `add` takes. Omit it if the task has a schema.
     * @template [Output=Input] What the handler gets.
     * @param {string} name The name of the task's queue.
     * @param {TaskOptions<Input, Output>} [options] Its schema, retries, limits and schedules.
     * @returns {Task<Input, Output>}
     * @throws `TypeError` or `RangeError` for a bad argument.
     * @example
     * const mail = jobs.define('mail', { schema: z.object({ to: z.string() }), retryLimit: 5 });
     */
    define(name, options = {}) {
        const task = new Task({ jobs: this, parts: () => this.#parts }, name, options);
        this.#tasks.add(task);
        return task;
    }

    /**
     * For unit tests: this client and its tasks use a new, empty store in memory.
     * @returns {Fake} Shows and runs the jobs. Its `restore` connects to the broker again.
     * @example
     * const fake = jobs.fake();
     * await signUp('ada@example.com');
     * assert.equal(fake.added(mail).length, 1);
     * fake.restore();
     */
    fake() {
        const memory = new FakeBroker();
        const broker = new Broker('http://queen.invalid', '', memory.fetch);
        const restore = () => {
            this.#parts = this.#realParts;
        };
        const fake = new Fake(memory, broker, restore, this.#tasks);
        this.#parts = partsOf(broker, { fake });
        return fake;
    }

    /**
     * Creates a job queue, or changes the given options of one. It is safe at every start.
     * A task creates its own queue.
     * @param {string} queue The queue's name.
     * @param {QueueOptions} [options] Its retries and limits.
     * @throws `QueenError` if the broker refuses the request.
     * @throws `Error` if the queue cannot become a job queue, as when it is protected.
     */
    async createQueue(queue, options) {
        const wanted = { ...options };
        const { queues } = await this.#parts.callers.current();
        await queues.create(queue, wanted);
    }

    /**
     * Runs jobs in this process until the worker's `stop`.
     * @param {Work} handlers A list of `task.handle(fn)`, which take turns. Or an object with a
     *     function for each queue name, in which earlier queues go first.
     * @param {WorkOptions} [options] The worker's concurrency, time limits and hooks.
     * @returns {RunningWorker}
     * @throws `TypeError` or `RangeError` for a bad argument. Failed requests are only logged.
     * @example
     * const worker = jobs.work([mail.handle(send)], { concurrency: 20 });
     * process.once('SIGTERM', () => worker.stop());
     */
    work(handlers, options = {}) {
        if (this.#parts.fake) return this.#parts.fake.work(handlers, options);
        return new Worker(this.#parts.callers.forWorker(), ...workOf(handlers, options));
    }

    /**
     * Adds a job to a queue. Call `createQueue` first, or use a task.
     * @param {string} queue The queue's name.
     * @param {unknown} payload Any JSON value.
     * @param {AddOptions} [options] The job's id, time, key and flow.
     * @returns {Promise<string>} The id of the new job, or of the job that has this id or key.
     * @throws `TypeError` or `RangeError` for a bad argument.
     * @throws `QueenError` if the broker refuses the request.
     * @throws `TypeError` with a `cause`, or an error named `TimeoutError`, if no answer arrives.
     *     The job may then be stored.
     * @example
     * const id = await jobs.add('mail', { to: 'ada@example.com' }, { delaySeconds: 60 });
     */
    async add(queue, payload, options) {
        const { id } = await this.addOrFind(queue, payload, options);
        return id;
    }

    /**
     * Like `add`, but also tells whether the job was a duplicate.
     * @param {string} queue The queue's name.
     * @param {unknown} payload Any JSON value.
     * @param {AddOptions} [options] The options of `add`.
     * @returns {Promise<Added>}
     * @throws The errors of `add`.
     */
    async addOrFind(queue, payload, options = {}) {
        const item = itemOf(queue, payload, options);
        const [added] = await writeAndCheck(this.#parts, queue, (broker) =>
            addJobs(broker, queue, [item]),
        );
        return added;
    }

    /**
     * Adds several jobs with one request.
     * @param {string} queue The queue's name.
     * @param {Iterable<{ payload: unknown } & AddOptions>} jobs Each payload, beside its options.
     * @returns {Promise<Added[]>} A result for each job, in the same order.
     * @throws The errors of `add`. Some jobs may then be stored, so give them ids if you retry.
     */
    async addMany(queue, jobs) {
        const items = [...jobs].map(splitJob).map((job) => itemOf(queue, job.payload, job.options));
        if (items.length === 0) return [];
        return writeAndCheck(this.#parts, queue, (broker) => addJobs(broker, queue, items));
    }

    /**
     * Adds a job when your transaction commits.
     * @param {Transaction} client An open transaction in Queen's database.
     * @param {string} queue The name of an existing queue.
     * @param {unknown} payload Any JSON value.
     * @param {AddOptions} [options] The options of `add`.
     * @returns {Promise<string>} The id. It finds no job if another with the `uniqueKey` waited.
     * @throws `TypeError` or `RangeError` for a bad argument.
     * @throws The database library's error if the statement fails.
     * @throws With tenants, an error if the broker does not name the caller's tenant.
     */
    async addInTransaction(client, queue, payload, options = {}) {
        if (this.#parts.fake) return this.add(queue, payload, options);
        const item = itemOf(queue, payload, options);
        const { callers } = this.#parts;
        warnOfPool('addInTransaction', client);
        await pushInTransaction(callers, client, item);
        // The caller's transaction must not wait for the check.
        void callers.current().then(({ queues }) => queues.check(queue));
        return item.transactionId;
    }

    /**
     * Runs one job after the last call with this key. Each call replaces the payload and the time.
     * @param {string} queue The queue's name.
     * @param {string} key Shared by the calls that become one job.
     * @param {unknown} payload Any JSON value.
     * @param {When} when Must have `delaySeconds` or `runAt`.
     * @returns {Promise<string>} The job's id, which is the key.
     * @throws The errors of `add`.
     */
    async debounce(queue, key, payload, when) {
        await writeAndCheck(this.#parts, queue, (broker) =>
            broker.request('POST', 'timers', [timerOf(queue, key, payload, when)]),
        );
        return key;
    }

    /**
     * Gives a scheduled, held or retrying job another time.
     * @param {string} queue The queue's name.
     * @param {string} id What `add` returned.
     * @param {When} when Must have `delaySeconds` or `runAt`.
     * @returns {Promise<boolean>} False if the job is in another state, or unknown.
     * @throws `TypeError` or `RangeError` for a bad argument.
     * @throws `QueenError` if the broker refuses the request.
     */
    async move(queue, id, when) {
        checkId(id, 'throw');
        return changeJob(this.#parts, queue, id, 'move', requiredTimeOf(when));
    }

    /**
     * Adds a job at recurring times, until `unschedule`. It is safe at every start.
     * @param {string} queue The queue's name.
     * @param {string} key Names the schedule. An existing schedule with this key is replaced.
     * @param {unknown} payload Any JSON value.
     * @param {({ cron: string, timezone?: string } | { everySeconds: number })
     *     & { overlap?: 'allow' | 'skip' }} options Must have `cron` or `everySeconds`.
     * @throws `TypeError` or `RangeError` for a bad argument.
     * @throws `QueenError` if the broker refuses the request, as for a bad cron expression.
     */
    async schedule(queue, key, payload, options) {
        checkOptions(options, 'cron', 'timezone', 'everySeconds', 'overlap');
        await writeAndCheck(this.#parts, queue, (broker) =>
            broker.request('PUT', pathOf('schedules', queue, key), { payload, ...options }),
        );
    }

    /**
     * Deletes a schedule.
     * @param {string} queue The queue's name.
     * @param {string} key The key that `schedule` was given.
     * @returns {Promise<boolean>} False if there was no such schedule.
     * @throws `QueenError` if the broker refuses the request.
     */
    async unschedule(queue, key) {
        const answer = await this.#parts.broker.request('DELETE', pathOf('schedules', queue, key));
        return answer.deleted;
    }

    /**
     * Reads a job's state, progress and result.
     * @param {string} queue The queue's name.
     * @param {string} id What `add` returned.
     * @returns {Promise<Job | null>} Null if there is no such job.
     * @throws `QueenError` if the broker refuses the request.
     */
    get(queue, id) {
        checkId(id, 'warn');
        return readJob(this.#parts, queue, id);
    }

    /**
     * Counts and lists the unfinished and failed jobs of a flow.
     * @param {string} key The `flow.key` of its jobs.
     * @param {PageOptions<'scheduled' | 'held' | 'open' | 'failed'>} [options] Chooses the page.
     * @returns {Promise<FlowStatus>}
     * @throws `TypeError` or `RangeError` for a bad argument.
     * @throws `QueenError` if the broker refuses the request.
     */
    async flow(key, options = {}) {
        checkOptions(options, 'state', 'limit', 'after');
        return readFlow(this.#parts, key, options);
    }

    /**
     * Waits until a job is completed, dead or cancelled.
     * @param {string} queue The queue's name.
     * @param {string} id What `add` returned.
     * @param {number} [seconds] When to return the job in whatever state it has; 30 by default.
     * @returns {Promise<Job | null>} Null if the job has not appeared.
     * @throws `QueenError` if the broker refuses the request. A job's own error is not thrown.
     */
    async wait(queue, id, seconds = 30) {
        if (this.#parts.fake) return this.get(queue, id);
        checkId(id, 'warn');
        return waitForJob(this.#parts, queue, id, seconds);
    }

    /**
     * Cancels a job. If it is running, its handler's `job.signal` aborts.
     * @param {string} queue The queue's name.
     * @param {string} id What `add` returned.
     * @returns {Promise<boolean>} False if the job is completed, dead or unknown.
     * @throws `QueenError` if the broker refuses the request.
     */
    cancel(queue, id) {
        checkId(id, 'warn');
        return changeJob(this.#parts, queue, id, 'cancel', { running: true });
    }

    /**
     * Runs a dead job again with all its retries. A job that waits for a delay, a retry or its
     * flow runs now.
     * @param {string} queue The queue's name.
     * @param {string} id What `add` returned.
     * @returns {Promise<boolean>} False if the job is running, completed, cancelled or unknown.
     * @throws `TypeError` or `RangeError` for a bad argument.
     * @throws `QueenError` if the broker refuses the request.
     */
    async retry(queue, id) {
        checkId(id, 'throw');
        return changeJob(this.#parts, queue, id, 'run');
    }

    /**
     * Turns a function into a request listener for `queenctl work --post`, in Express or
     * node:http. Mount it before any body parser.
     * @template Payload
     * @param {(payload: Payload, job: RunningJob) => unknown} work Runs one job.
     * @param {string} [secret] The runner's secret, which keeps others from calling the function.
     *     The default is `QUEENCTL_WORK_SECRET`.
     * @returns {ReturnType<typeof endpoint>}
     * @throws `Error` if there is no secret.
     * @example
     * app.post('/jobs/mail', jobs.handler(send));
     */
    handler(work, secret = process.env.QUEENCTL_WORK_SECRET) {
        return endpoint(this.#parts.broker, this.#parts.callers, work, secret);
    }
}

refuseTransactions(Jobs.prototype, {
    createQueue: 1,
    add: 3,
    addOrFind: 3,
    addMany: 2,
    debounce: 4,
    move: 3,
    schedule: 4,
    unschedule: 2,
    cancel: 2,
    retry: 2,
});
ignoreTransactions(Jobs.prototype, { get: 2, wait: 2, flow: 1 });
