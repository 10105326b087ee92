// A task: a queue's name, payload type and options, with the calls of that queue.
import { addJobs } from '../client/calls.mjs';
import { warnOfPool } from '../client/database.mjs';
import { headersOf } from '../client/headers.mjs';
import { checkHandlers, checkOptions } from '../client/input.mjs';
import { itemOf, JOB_OPTIONS, splitJob, timerOf } from '../client/items.mjs';
import { cancelWaitingJobs, isQueuePaused, listWorkers } from '../client/queue_calls.mjs';
import { ignoreTransactions, refuseTransactions } from '../client/transaction_guard.mjs';
import { addAllInTransaction } from '../client/transactions.mjs';
import { toJson } from '../http/json.mjs';
import { pathOf } from '../http/paths.mjs';
import { countAllJobs, findJob, listAllJobs, namesOf } from './former_names.mjs';
import { checkPayload, parsePayload } from './schema.mjs';
import { definitionOf, scheduleOf } from './task_options.mjs';
import { TaskQueue } from './task_queue.mjs';
import { traceHeaders } from './tracing.mjs';

/**
 * @import { Connection } from '../client/calls.mjs'
 * @import { Item } from '../client/items.mjs'
 * @import { TaskCounts, TaskWorker } from '../client/queue_calls.mjs'
 * @import { Broker } from '../http/broker.mjs'
 * @import { Added, AddOptions, Handler, Job, JobState, PageOptions } from '../types.mjs'
 * @import { RunningJob, Transaction, When } from '../types.mjs'
 * @import { TaskHandler } from './task_handlers.mjs'
 * @import { Recurrence, TaskOptions } from './task_options.mjs'
 */

/**
 * @typedef {object} WithHeaders
 * @property {Record<string, string>} [headers] Up to 64 strings with 8 KiB in all, which the
 *     handler gets as `job.headers`. Their names become lower case.
 */

/**
 * @typedef {object} WithTransaction
 * @property {Transaction | undefined} [tx] An open transaction in Queen's database. The job is
 *     added when it commits.
 */

/** @typedef {AddOptions & WithHeaders & WithTransaction} TaskAddOptions */

/**
 * A stored job of a task. Its `id` is what `add` returned. Its `payload` is what `add` was given,
 * or null once retention has deleted it.
 * @template [Payload=unknown]
 * @typedef {Omit<Job, 'transactionId' | 'data'> & {
 *     id: string,
 *     payload: Payload,
 *     headers: Record<string, string>,
 *     createdAt?: string,
 *     startedAt?: string | null,
 *     endedAt?: string | null,
 * }} TaskJob
 */

/**
 * The calls that a task passes on to its Jobs.
 * @typedef {object} CallsByQueue
 * @property {(queue: string, id: string) => Promise<Job | null>} get
 * @property {(queue: string, id: string, seconds?: number) => Promise<Job | null>} wait
 * @property {(queue: string, id: string, when: When) => Promise<boolean>} move
 * @property {(queue: string, id: string) => Promise<boolean>} cancel
 * @property {(queue: string, id: string) => Promise<boolean>} retry
 * @property {(queue: string, key: string) => Promise<boolean>} unschedule
 */

/**
 * What a task needs of its Jobs.
 * @typedef {object} Client
 * @property {CallsByQueue} jobs
 * @property {() => Connection & { fake?: object }} parts A function, because
 *     `jobs.fake()` replaces them.
 */

/**
 * One kind of job, with a queue of its own. `jobs.define()` creates it.
 * @template [Input=unknown] What `add` takes.
 * @template [Output=Input] What the handler gets.
 */
export class Task {
    #client;
    #options;
    #definition;
    #names;

    /**
     * Applications call `jobs.define()` instead.
     * @param {Client} client
     * @param {string} name
     * @param {TaskOptions<Input, Output>} options
     */
    constructor(client, name, options) {
        this.#definition = definitionOf(name, options);
        this.#names = namesOf(name, options.formerNames ?? []);
        this.#client = client;
        this.#options = { ...options };
        /**
         * The name of the task and of its queue.
         * @readonly
         */
        this.name = name;
    }

    /**
     * Pairs the task with its function, for `jobs.work()`.
     * @param {(payload: Output, job: Required<RunningJob>) => unknown} work Runs one job.
     *     What it returns is the job's result, and what it throws is the job's error.
     * @returns {TaskHandler}
     * @throws `TypeError` if `work` is not a function.
     * @example
     * jobs.work([mail.handle((payload, job) => send(payload.to, { signal: job.signal }))]);
     */
    handle(work) {
        const queue = this.name;
        if (typeof work !== 'function') {
            throw new TypeError(`the handler of ${queue} must be a function`);
        }
        const handler = /** @type {Handler} */ (work);
        checkHandlers({ [queue]: handler });

        const { timeoutSeconds, concurrency, priority } = this.#options;
        return {
            queue,
            timeoutSeconds: timeoutSeconds ?? undefined,
            concurrency: concurrency ? Math.floor(concurrency) : undefined,
            priority: priority ?? 0,
            handler: this.#withSchema(handler),
            definition: this.#definition,
            formerQueues: this.#names.slice(1),
        };
    }

    /**
     * Adds a job.
     * @param {Input} payload Stored as JSON.
     * @param {TaskAddOptions} [options] The job's id, time, key, flow, headers and transaction.
     * @returns {Promise<string>} The id of the new job, or of the job that has this id or key.
     * @throws `TypeError` or `RangeError` for a bad argument, or a payload that fails the schema.
     * @throws `QueenError` if the broker refuses the request.
     * @throws `TypeError` with a `cause`, or an error named `TimeoutError`, if no answer arrives.
     *     The job may then be stored.
     * @example
     * const id = await mail.add({ to: 'ada@example.com' }, { delaySeconds: 60 });
     */
    async add(payload, options) {
        const { id } = await this.addOrFind(payload, options);
        return id;
    }

    /**
     * Like `add`, but also tells whether the job was a duplicate.
     * @param {Input} payload Stored as JSON.
     * @param {TaskAddOptions} [options] The options of `add`.
     * @returns {Promise<Added>} With `tx`, `duplicate` is always false, as it is not known yet.
     * @throws The errors of `add`.
     */
    async addOrFind(payload, options = {}) {
        checkOptions(options, ...JOB_OPTIONS, 'headers', 'tx');
        const { tx, ...jobOptions } = options;
        const item = this.#itemOf(payload, jobOptions, traceHeaders());
        const [added] = await this.#add([item], tx);
        return added;
    }

    /**
     * Adds several jobs with one request or statement.
     * @param {Iterable<{ payload: Input } & Omit<TaskAddOptions, 'tx'>>} jobs Each job's payload,
     *     beside its options.
     * @param {WithHeaders & WithTransaction} [options] These apply to all the jobs.
     * @returns {Promise<Added[]>} A result for each job, in the same order.
     * @throws The errors of `add`. Some jobs may then be stored, so give them ids if you retry.
     * @example
     * await mail.addMany(users.map((user) => ({ payload: { to: user.email }, id: user.id })));
     */
    async addMany(jobs, options = {}) {
        checkOptions(options, 'headers', 'tx');
        const sharedHeaders = headersOf(traceHeaders(), options.headers);
        const items = [...jobs]
            .map(splitJob)
            .map((job) => this.#itemOf(job.payload, job.options, sharedHeaders));
        if (items.length === 0) return [];
        return this.#add(items, options.tx);
    }

    /**
     * Runs one job after the last call with this key. Each call replaces the payload and the time.
     * @param {string} key Shared by the calls that become one job.
     * @param {Input} payload Stored as JSON.
     * @param {When & WithHeaders} options Must have `delaySeconds` or `runAt`.
     * @returns {Promise<string>} The job's id, which is the key.
     * @throws The errors of `add`.
     * @example
     * await reindex.debounce(`page-${page}`, { page }, { delaySeconds: 30 });
     */
    async debounce(key, payload, options) {
        checkOptions(options, 'delaySeconds', 'runAt', 'headers');
        const { headers, ...when } = options;
        const copy = copyOf(payload);
        const timer = {
            ...timerOf(this.name, key, copy, when),
            headers: headersOf(traceHeaders(), headers),
        };
        await this.#check(copy);
        await this.#request('POST', 'timers', [timer]);
        return key;
    }

    /**
     * Reads a job's state, progress and result.
     * @param {string} id What `add` returned.
     * @returns {Promise<TaskJob<Input> | null>} Null if there is no such job.
     * @throws `QueenError` if the broker refuses the request.
     */
    async get(id) {
        const { job } = await findJob(this.#client.jobs, this.#names, id);
        return job && taskJobOf(job);
    }

    /**
     * Waits until a job is completed, dead or cancelled.
     * @param {string} id What `add` returned.
     * @param {number} [seconds] When to return the job in whatever state it has; 30 by default.
     * @returns {Promise<TaskJob<Input> | null>} Null if the job has not appeared.
     * @throws `QueenError` if the broker refuses the request. A job's own error is not thrown.
     * @example
     * const job = await report.wait(id, 10);
     * if (job?.state === 'completed') console.log(job.result);
     */
    async wait(id, seconds) {
        const job = await this.#inQueueOf(id, (queue) =>
            this.#client.jobs.wait(queue, id, seconds),
        );
        return job && taskJobOf(job);
    }

    /**
     * Lists one page of the task's jobs.
     * @param {PageOptions<JobState>} [options] Chooses the page. It has up to 50 jobs by default.
     * @returns {Promise<{ jobs: TaskJob<Input>[], nextAfter: string | null }>} The jobs, and the
     *     `after` of the next page if there is one.
     * @throws `TypeError` for an unknown option.
     * @throws `QueenError` if the broker refuses the request.
     * @example
     * const { jobs, nextAfter } = await mail.list({ state: 'dead' });
     */
    async list(options = {}) {
        checkOptions(options, 'state', 'limit', 'after');
        const { jobs, nextAfter } = await listAllJobs(this.#client.parts(), this.#names, options);
        return { jobs: jobs.map(taskJobOf), nextAfter };
    }

    /**
     * Gives a scheduled, held or retrying job another time.
     * @param {string} id What `add` returned.
     * @param {When} when Must have `delaySeconds` or `runAt`.
     * @returns {Promise<boolean>} False if the job is in another state, or unknown.
     * @throws `TypeError` or `RangeError` for a bad argument.
     * @throws `QueenError` if the broker refuses the request.
     */
    move(id, when) {
        return this.#inQueueOf(id, (queue) => this.#client.jobs.move(queue, id, when));
    }

    /**
     * Cancels a job. If it is running, its handler's `job.signal` aborts.
     * @param {string} id What `add` returned.
     * @returns {Promise<boolean>} False if the job is completed, dead or unknown.
     * @throws `QueenError` if the broker refuses the request.
     */
    cancel(id) {
        return this.#inQueueOf(id, (queue) => this.#client.jobs.cancel(queue, id));
    }

    /**
     * Runs a dead job again with all its retries, or runs a waiting job now.
     * @param {string} id What `add` returned.
     * @returns {Promise<boolean>} False if the job is running, completed, cancelled or unknown.
     * @throws `TypeError` or `RangeError` for a bad argument.
     * @throws `QueenError` if the broker refuses the request.
     */
    retry(id) {
        return this.#inQueueOf(id, (queue) => this.#client.jobs.retry(queue, id));
    }

    /**
     * Adds a job at recurring times, until `unschedule`.
     * @param {string} key Names the schedule. An existing schedule with this key is replaced.
     * @param {Input} payload Stored as JSON.
     * @param {Recurrence} options Must have `cron` or `everySeconds`.
     * @throws `TypeError` or `RangeError` for a bad argument, or a payload that fails the schema.
     * @throws `QueenError` if the broker refuses the request, as for a bad cron expression.
     * @example
     * await digest.schedule(`user-${id}`, { id }, { cron: '0 8 * * *', timezone: 'Europe/Rome' });
     */
    async schedule(key, payload, options) {
        const copy = copyOf(payload);
        const schedule = scheduleOf(copy, options);
        await this.#check(copy);
        await this.#request('PUT', pathOf('schedules', this.name, key), schedule);
        for (const queue of this.#names.slice(1)) await this.#client.jobs.unschedule(queue, key);
    }

    /**
     * Deletes a schedule.
     * @param {string} key The key that `schedule` was given.
     * @returns {Promise<boolean>} False if there was no such schedule.
     * @throws `QueenError` if the broker refuses the request.
     */
    async unschedule(key) {
        const deleted = await this.#inAllQueues((queue) =>
            this.#client.jobs.unschedule(queue, key),
        );
        return deleted.some(Boolean);
    }

    /**
     * Keeps all workers from getting this task's jobs, until `resume`. Jobs can still be added.
     * @throws `Error` if the queue is protected, and the token is not an admin's.
     * @throws `QueenError` if the broker refuses the request.
     */
    async pause() {
        await this.#inAllQueues((queue) => this.#setPaused(queue, true));
    }

    /**
     * Lets workers get this task's jobs again after `pause`.
     * @throws The errors of `pause`.
     */
    async resume() {
        await this.#inAllQueues((queue) => this.#setPaused(queue, false));
    }

    /**
     * Tells whether a pause keeps workers from getting this task's jobs.
     * @returns {Promise<boolean>} Also true if an operator has paused the task's consumer group.
     *     `resume` does not lift that pause.
     * @throws `QueenError` if the broker refuses the request.
     */
    async isPaused() {
        const paused = await this.#inAllQueues((queue) =>
            isQueuePaused(this.#client.parts(), queue),
        );
        return paused.some(Boolean);
    }

    /**
     * Counts the task's jobs in each state.
     * @returns {Promise<TaskCounts>}
     * @throws `QueenError` if the broker refuses the request.
     * @example
     * const { ready, running, dead } = await mail.counts();
     */
    counts() {
        return countAllJobs(this.#client.parts(), this.#names);
    }

    /**
     * Lists the live workers of this task, in all processes.
     * @returns {Promise<TaskWorker[]>} A worker that was killed stays in it for up to 45 seconds.
     * @throws `QueenError` if the broker refuses the request.
     */
    workers() {
        return listWorkers(this.#client.parts(), this.name);
    }

    /**
     * Cancels all scheduled, held, ready and retrying jobs. Running and dead jobs stay, and so do
     * schedules. Workers can start jobs during the call, unless you `pause` the task first.
     * @param {never[]} none It takes no filter.
     * @returns {Promise<number>} How many jobs were cancelled.
     * @throws `TypeError` if it gets an argument.
     * @throws `QueenError` if the broker refuses a request. Some jobs may then be cancelled.
     */
    async clear(...none) {
        // A filter that was ignored would cancel more than the caller wants.
        if (none.length > 0) throw new TypeError('clear takes no arguments');
        const counts = await this.#inAllQueues((queue) =>
            cancelWaitingJobs(this.#client.parts(), queue),
        );
        return counts.reduce((sum, count) => sum + count);
    }

    /**
     * Makes the call for the queue that has the job. Only a renamed task must look for it.
     * @template Result
     * @param {string} id
     * @param {(queue: string) => Promise<Result>} call
     * @returns {Promise<Result>}
     */
    async #inQueueOf(id, call) {
        if (this.#names.length === 1) return call(this.name);
        const { queue } = await findJob(this.#client.jobs, this.#names, id);
        return call(queue);
    }

    /**
     * @template Result
     * @param {(queue: string) => Promise<Result>} call
     * @returns {Promise<Result[]>}
     */
    #inAllQueues(call) {
        return Promise.all(this.#names.map((queue) => call(queue)));
    }

    /**
     * @param {string} queue
     * @param {boolean} paused
     */
    async #setPaused(queue, paused) {
        const body = { queue, options: { paused } };
        const { options } = await this.#request('POST', 'configure', body, queue);
        if (Boolean(options.paused) !== paused) {
            throw new Error(
                `the queue ${queue} is protected, so only an admin can pause or resume it`,
            );
        }
    }

    /**
     * Gives the function the schema's output in place of the stored payload.
     * @param {Handler} work
     * @returns {Handler}
     */
    #withSchema(work) {
        const { schema } = this.#options;
        if (!schema) return work;
        return async (payload, job) => {
            const output = await parsePayload(this.name, schema, payload);
            return work(output, job);
        };
    }

    /** @param {unknown} payload */
    #check(payload) {
        return checkPayload(this.name, this.#options.schema, payload);
    }

    /**
     * Makes a request that needs the queue to exist.
     * @param {string} method
     * @param {string} path
     * @param {object} body
     * @param {string} [queue]
     */
    #request(method, path, body, queue = this.name) {
        return this.#withQueue(this.#client.parts(), queue, (broker) =>
            broker.request(method, path, body),
        );
    }

    /**
     * @template Result
     * @param {Connection} connection
     * @param {string} name
     * @param {(broker: Broker) => Promise<Result>} call
     * @returns {Promise<Result>}
     */
    async #withQueue(connection, name, call) {
        const kind = this.#options.encryptionEnabled ? 'encrypted' : 'plain';
        const caller = await connection.callers.forTask(kind);
        const queue = new TaskQueue(caller, name, this.#definition.options);
        return queue.use(() => call(caller.broker));
    }

    /**
     * @param {unknown} payload
     * @param {AddOptions & WithHeaders} options
     * @param {Record<string, string>} [sharedHeaders] The job's own headers override them.
     * @returns {Item}
     */
    #itemOf(payload, { headers, ...options }, sharedHeaders) {
        const item = itemOf(this.name, copyOf(payload), options);
        if (typeof item.transactionId !== 'string') throw new TypeError('id must be a string');
        item.headers = headersOf(sharedHeaders, headers);
        return item;
    }

    /**
     * @param {Item[]} items
     * @param {Transaction} [tx]
     * @returns {Promise<Added[]>}
     */
    async #add(items, tx) {
        const parts = this.#client.parts();
        const bypassesEncryption = tx != null && this.#options.encryptionEnabled;
        if (bypassesEncryption) {
            throw new TypeError(`the task ${this.name} is encrypted, so it cannot take tx`);
        }
        if (this.#options.schema) {
            for (const { payload } of items) await this.#check(payload);
        }

        const usesTransaction = tx != null && !parts.fake;
        if (usesTransaction) {
            warnOfPool('tx', tx);
            await addAllInTransaction(parts.callers, tx, this.name, items);
            return items.map((item) => ({ id: item.transactionId, duplicate: false }));
        }
        return this.#withQueue(parts, this.name, (broker) => addJobs(broker, this.name, items));
    }
}

refuseTransactions(Task.prototype, {
    add: 2,
    addOrFind: 2,
    addMany: 2,
    debounce: 3,
    move: 2,
    cancel: 1,
    retry: 1,
    schedule: 3,
    unschedule: 1,
    pause: 0,
    resume: 0,
    clear: 0,
});
ignoreTransactions(Task.prototype, {
    get: 1,
    wait: 1,
    list: 0,
    isPaused: 0,
    counts: 0,
    workers: 0,
});

/**
 * @param {Job & WithHeaders} job
 * @returns {TaskJob<any>}
 */
function taskJobOf({ transactionId, data, headers, ...fields }) {
    return { ...fields, id: transactionId, payload: data ?? null, headers: headers ?? {} };
}

/**
 * The caller may change its object while a call waits for the schema or the queue.
 * @param {unknown} payload
 * @returns {unknown}
 */
function copyOf(payload) {
    const json = toJson(payload);
    return json && JSON.parse(json);
}
