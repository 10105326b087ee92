// A task: a queue's name, payload type and options, with the calls of that queue.
import { execute, warnOfPool } from '../client/database.mjs';
import { headersOf } from '../client/headers.mjs';
import { checkHandlers, checkOptions, itemOf, JOB_OPTIONS, timerOf } from '../client/input.mjs';
import { isNotFound } from '../errors.mjs';
import { toJson } from '../http/json.mjs';
import { pathOf, queryOf } from '../http/paths.mjs';
import { sendDefinitions } from './definitions.mjs';
import { checkPayload, parsePayload } from './schema.mjs';
import { definitionOf, scheduleOf } from './task_options.mjs';
import { traceHeaders } from './tracing.mjs';

const ADD_ALL =
    'select count(queen.add($1::text, job->>0, job->1)) from jsonb_array_elements($2::text::jsonb) as job';

/**
 * @typedef {import('../types.mjs').Job} Job
 * @typedef {import('../types.mjs').Added} Added
 * @typedef {import('../types.mjs').When} When
 * @typedef {{ headers?: Record<string, string> }} WithHeaders
 * @typedef {{ tx?: import('../types.mjs').Transaction | undefined }} WithTransaction
 * @typedef {import('../types.mjs').AddOptions & WithHeaders & WithTransaction} TaskAddOptions
 *
 * @typedef {object} Client What a task needs of its Jobs.
 * @property {import('../jobs.mjs').Jobs} jobs
 * @property {() => import('../jobs.mjs').Parts} parts which a fake replaces
 * @property {(queue: string, items: ReturnType<typeof itemOf>[], parts: import('../jobs.mjs').Parts) => Promise<Added[]>} push
 */

/**
 * `id` is what add returned. `payload` is what it was given, or null once retention has deleted it.
 * @template [Payload=unknown]
 * @typedef {Omit<Job, 'transactionId' | 'data'> & { id: string, payload: Payload, headers: Record<string, string>,
 *     createdAt?: string, startedAt?: string | null, endedAt?: string | null }} TaskJob
 */

/** @type {(job: Job & WithHeaders) => TaskJob<any>} */
const jobOf = ({ transactionId: id, data: payload = null, headers, ...job }) => ({
    ...job,
    id,
    payload,
    headers: headers ?? {},
});

/**
 * @template [Input=unknown] what add takes
 * @template [Output=Input] what the handler gets
 */
export class Task {
    #client;
    #options;
    #definition;

    /**
     * @param {Client} client
     * @param {string} name
     * @param {import('./task_options.mjs').TaskOptions<Input, Output>} options
     */
    constructor(client, name, options) {
        this.#definition = definitionOf(name, options);
        this.#client = client;
        this.#options = { ...options };
        /** @readonly */
        this.name = name;
    }

    /**
     * Pairs the task with its function, for jobs.work().
     * @param {(payload: Output, job: import('../types.mjs').RunningJob) => unknown} work
     * @returns {import('./task_handlers.mjs').TaskHandler}
     */
    handle(work) {
        const queue = this.name,
            { schema, timeoutSeconds, concurrency, priority } = this.#options;
        if (typeof work !== 'function')
            throw new TypeError(`the handler of ${queue} must be a function`);
        checkHandlers({ [queue]: work });
        return {
            queue,
            timeoutSeconds: timeoutSeconds ?? undefined,
            concurrency: concurrency ? Math.floor(concurrency) : undefined,
            priority: priority ?? 0,
            handler: schema
                ? async (payload, job) =>
                      work(/** @type {Output} */ (await parsePayload(queue, schema, payload)), job)
                : work,
            prepare: (broker) =>
                sendDefinitions(broker, 'definitions', { [queue]: this.#definition }),
        };
    }

    /**
     * @param {Input} payload
     * @param {TaskAddOptions} [options] with `tx`, the job is added at its commit
     * @returns {Promise<string>} the id of the new job, or of the one that has this id or key already
     */
    async add(payload, options) {
        return (await this.addOrFind(payload, options)).id;
    }

    /**
     * Like add(), but also tells whether the job was a duplicate. With `tx`, that is not known yet, and is false.
     * @param {Input} payload
     * @param {TaskAddOptions} [options]
     */
    async addOrFind(payload, options = {}) {
        checkOptions(options, ...JOB_OPTIONS, 'headers', 'tx');
        const { tx, ...job } = options;
        return (await this.#add([this.#itemOf(payload, job, traceHeaders())], tx))[0];
    }

    /**
     * Adds the jobs in one request or statement. If it throws, some may be stored, so give them ids before you repeat it.
     * @param {Iterable<{ payload: Input } & Omit<TaskAddOptions, 'tx'>>} jobs
     * @param {WithHeaders & WithTransaction} [options]
     */
    async addMany(jobs, options = {}) {
        checkOptions(options, 'headers', 'tx');
        const shared = headersOf(traceHeaders(), options.headers);
        const items = [...jobs].map((job) => {
            if (job?.payload === undefined)
                throw new TypeError(
                    'each job must be an object with a payload, such as { payload: 7 }',
                );
            const { payload, ...own } = job;
            return this.#itemOf(payload, own, shared);
        });
        return items.length === 0 ? [] : this.#add(items, options.tx);
    }

    /**
     * Runs one job after the last call with this key, which is its id.
     * @param {string} key
     * @param {Input} payload
     * @param {When & WithHeaders} options
     */
    async debounce(key, payload, options) {
        checkOptions(options, 'delaySeconds', 'runAt', 'headers');
        const { headers, ...when } = options,
            copy = copyOf(payload);
        const timer = {
            ...timerOf(this.name, key, copy, when),
            headers: headersOf(traceHeaders(), headers),
        };
        await this.#check(copy);
        await this.#request('POST', 'timers', [timer]);
        return key;
    }

    /**
     * @param {string} id
     * @returns {Promise<TaskJob<Input> | null>}
     */
    async get(id) {
        const job = await this.#client.jobs.get(this.name, id);
        return job && jobOf(job);
    }

    /**
     * Waits until the job is completed, dead or cancelled.
     * @param {string} id
     * @param {number} [seconds] after this time, the job is returned in its current state; 30 by default
     * @returns {Promise<TaskJob<Input> | null>}
     */
    async wait(id, seconds) {
        const job = await this.#client.jobs.wait(this.name, id, seconds);
        return job && jobOf(job);
    }

    /**
     * @param {{ state?: Job['state'], limit?: number, after?: string | null }} [options]
     * @returns {Promise<{ jobs: TaskJob<Input>[], nextAfter: string | null }>} one page, and the `after` of the next
     */
    async list(options = {}) {
        checkOptions(options, 'state', 'limit', 'after');
        const queue = this.name,
            { broker, groups } = this.#client.parts();
        try {
            const { jobs, nextAfter } = await groups.within(queue, (consumerGroup) =>
                broker.request(
                    'GET',
                    `${pathOf('jobs', queue)}?${queryOf({ ...options, consumerGroup })}`,
                ),
            );
            return {
                jobs: jobs.map((/** @type {Job} */ job) => jobOf({ ...job, queue })),
                nextAfter,
            };
        } catch (error) {
            if (isNotFound(error)) return { jobs: [], nextAfter: null };
            throw error;
        }
    }

    /**
     * Gives a scheduled, held or retrying job another time. Resolves to false for any other.
     * @param {string} id
     * @param {When} when
     */
    move(id, when) {
        return this.#client.jobs.move(this.name, id, when);
    }

    /** Cancels the job, even if it is running. Resolves to false if it is completed, dead or unknown. @param {string} id */
    cancel(id) {
        return this.#client.jobs.cancel(this.name, id);
    }

    /** Runs a dead job again, or a waiting one now. Resolves to false for any other. @param {string} id */
    retry(id) {
        return this.#client.jobs.retry(this.name, id);
    }

    /**
     * Adds a job at recurring times, until unschedule().
     * @param {string} key
     * @param {Input} payload
     * @param {import('./task_options.mjs').Recurrence} options
     */
    async schedule(key, payload, options) {
        const copy = copyOf(payload),
            schedule = scheduleOf(copy, options);
        await this.#check(copy);
        await this.#request('PUT', pathOf('schedules', this.name, key), schedule);
    }

    /** Resolves to false if there was no such schedule. @param {string} key */
    unschedule(key) {
        return this.#client.jobs.unschedule(this.name, key);
    }

    /** No worker gets jobs of this task until resume(). */
    pause() {
        return this.#setPaused(true);
    }

    resume() {
        return this.#setPaused(false);
    }

    /** @param {boolean} paused */
    async #setPaused(paused) {
        const { options } = await this.#request('POST', 'configure', {
            queue: this.name,
            options: { paused },
        });
        if (Boolean(options.paused) !== paused)
            throw new Error(
                `the queue ${this.name} is protected, so only an admin can pause or resume it`,
            );
    }

    /** @param {unknown} payload */
    #check = (payload) => checkPayload(this.name, this.#options.schema, payload);

    /** @type {(method: string, path: string, body: object) => Promise<any>} */
    async #request(method, path, body) {
        const { broker, firstUses } = this.#client.parts();
        await firstUses.create(this.name, this.#definition.options);
        return broker.request(method, path, body);
    }

    /** @type {(payload: unknown, options: TaskAddOptions, shared?: Record<string, string>) => ReturnType<typeof itemOf> & WithHeaders} */
    #itemOf(payload, { headers, ...options }, shared) {
        const item = itemOf(this.name, copyOf(payload), options);
        if (typeof item.transactionId !== 'string') throw new TypeError('id must be a string');
        if (item.flow) item.flow = { ...item.flow, strict: item.flow.strict ?? true };
        return Object.assign(item, { headers: headersOf(shared, headers) });
    }

    /** @type {(items: ReturnType<typeof itemOf>[], tx: WithTransaction['tx']) => Promise<Added[]>} */
    async #add(items, tx) {
        const parts = this.#client.parts();
        if (tx != null && this.#options.encryptionEnabled)
            throw new TypeError(`the task ${this.name} is encrypted, so it cannot take tx`);
        if (this.#options.schema) for (const { payload } of items) await this.#check(payload);
        if (tx == null || parts.fake) {
            await parts.firstUses.create(this.name, this.#definition.options);
            return this.#client.push(this.name, items, parts);
        }
        warnOfPool('tx', tx);
        const rows = items.map(({ payload, ...options }) => [
            JSON.stringify(payload),
            { ...options, queue: undefined, jobQueue: true },
        ]);
        await execute(tx, ADD_ALL, [this.name, JSON.stringify(rows)]);
        return items.map(({ transactionId: id }) => ({ id, duplicate: false }));
    }
}

/** The caller may change its object while a call waits for the schema or the queue. @type {(payload: unknown) => unknown} */
function copyOf(payload) {
    const json = toJson(payload);
    return json && JSON.parse(json);
}
