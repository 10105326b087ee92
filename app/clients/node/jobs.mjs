// The calls that an application makes.
import { setTimeout as sleep } from 'node:timers/promises';
import { execute, warnOfPool } from './client/database.mjs';
import { Groups } from './client/groups.mjs';
import { checkId, checkOptions, itemOf, requiredTimeOf, timerOf } from './client/input.mjs';
import { Queues } from './client/queues.mjs';
import { hasStatus, isNotFound } from './errors.mjs';
import { endpoint } from './execution/endpoint.mjs';
import { Broker, POLL_SECONDS } from './http/broker.mjs';
import { toJson } from './http/json.mjs';
import { pathOf, queryOf } from './http/paths.mjs';
import { push } from './http/shared_adds.mjs';
import { FirstUses } from './tasks/definitions.mjs';
import { Task } from './tasks/task.mjs';
import { workOf } from './tasks/task_handlers.mjs';
import { FakeBroker } from './testing/fake_broker.mjs';
import { Fake } from './testing/fake_run.mjs';
import { Worker } from './worker/worker.mjs';

/** @import { Added, AddOptions, FlowStatus, Job, When } from './types.mjs' */

const MISSING_QUEUE_MS = 250; // The pause between the polls of a wait, which the broker answers at once if there is no such queue.

/** @typedef {ReturnType<typeof partsOf>} Parts */

/**
 * @param {Broker} broker
 * @param {string} [group]
 * @param {Fake} [fake]
 */
function partsOf(broker, group, fake) {
    return {
        broker,
        queues: new Queues(broker),
        groups: new Groups(broker, group),
        firstUses: new FirstUses(broker),
        fake,
    };
}

export class Jobs {
    /** @type {Parts} */
    #parts;
    #realParts;

    /**
     * @param {object} [options]
     * @param {string} [options.url] by default QUEEN_URL, or else this host
     * @param {import('./http/broker.mjs').Token} [options.token] by default QUEEN_TOKEN; a function is called for each request
     * @param {string} [options.group] the consumer group; by default each queue's oldest
     * @param {typeof globalThis.fetch} [options.fetch] replaces the global one
     */
    constructor(options = {}) {
        const {
            url = process.env.QUEEN_URL || 'http://127.0.0.1:6632',
            token = process.env.QUEEN_TOKEN,
            group,
            fetch,
            ...others
        } = options;
        if (Object.keys(others).length > 0)
            console.warn(
                'Queen warns: new Jobs() ignores all but an object with url, token, group and fetch',
            );
        this.#realParts = partsOf(new Broker(url, token, fetch), group);
        this.#parts = this.#realParts;
    }

    /**
     * Declares a task. It makes no request.
     * @template [Input=unknown]
     * @template [Output=Input]
     * @param {string} name of its queue
     * @param {import('./tasks/task_options.mjs').TaskOptions<Input, Output>} [options]
     * @returns {Task<Input, Output>}
     */
    define(name, options = {}) {
        return new Task(
            { jobs: this, parts: () => this.#parts, push: (...batch) => this.#push(...batch) },
            name,
            options,
        );
    }

    /** For unit tests: this object and its tasks use a new, empty store in memory, until its restore(). @returns {Fake} */
    fake() {
        const memory = new FakeBroker(),
            broker = new Broker('http://queen.invalid', '', memory.fetch);
        const fake = new Fake(memory, broker, () => {
            this.#parts = this.#realParts;
        });
        this.#parts = partsOf(broker, undefined, fake);
        return fake;
    }

    /**
     * Creates a job queue, or changes the given options of one. It is safe at every start.
     * @param {string} queue
     * @param {import('./client/queues.mjs').QueueOptions} [options]
     */
    createQueue(queue, options) {
        return this.#parts.queues.create(queue, options);
    }

    /**
     * Runs jobs in this process until the worker's stop(). Tasks take turns; of handlers by queue name, earlier ones go first.
     * What a function returns is the job's result, and what it throws is the job's error.
     * @param {import('./tasks/task_handlers.mjs').Work} handlers
     * @param {import('./tasks/task_handlers.mjs').WorkOptions} [options]
     * @returns {import('./tasks/task_handlers.mjs').Worker}
     */
    work(handlers, options = {}) {
        if (this.#parts.fake) return this.#parts.fake.work(handlers, options);
        return new Worker(this.#parts, ...workOf(handlers, options));
    }

    /**
     * @param {string} queue
     * @param {unknown} payload
     * @param {AddOptions} [options]
     * @returns {Promise<string>} the id of the new job, or of the one that has this id or key already
     */
    async add(queue, payload, options) {
        return (await this.addOrFind(queue, payload, options)).id;
    }

    /**
     * Like add(), but also tells whether the job was a duplicate.
     * @param {string} queue
     * @param {unknown} payload
     * @param {AddOptions} [options]
     */
    async addOrFind(queue, payload, options = {}) {
        return (await this.#push(queue, [itemOf(queue, payload, options)]))[0];
    }

    /**
     * Adds the jobs in one request. If it throws, some may be stored, so give them ids before you repeat it.
     * @param {string} queue
     * @param {Iterable<{ payload: unknown } & AddOptions>} jobs
     */
    async addMany(queue, jobs) {
        const items = [...jobs].map((job) => {
            if (job?.payload === undefined)
                throw new TypeError(
                    'each job must be an object with a payload, such as { payload: 7 }',
                );
            const { payload, ...options } = job;
            return itemOf(queue, payload, options);
        });
        return items.length === 0 ? [] : this.#push(queue, items);
    }

    /**
     * Adds the job when the client's open transaction commits. The client must be connected to Queen's database.
     * @param {import('./types.mjs').Transaction} client
     * @param {string} queue
     * @param {unknown} payload
     * @param {AddOptions} [options]
     * @returns {Promise<string>} the id, which finds no job if another one with the key was waiting
     */
    async addInTransaction(client, queue, payload, options = {}) {
        if (this.#parts.fake) return this.add(queue, payload, options);
        const { transactionId, uniqueKey, flow, delaySeconds, deliverAt } = itemOf(
            queue,
            payload,
            options,
        );
        warnOfPool('addInTransaction', client);
        // The second argument of push is the partition.
        const [call, ...values] = flow
            ? ['push_flow($1::text, $2::text, $3::text::jsonb', toJson(payload), toJson(flow)]
            : [
                  `${uniqueKey == null ? 'push' : 'push_unique'}($1::text, $2::text, $3::text`,
                  uniqueKey ?? null,
                  toJson(payload),
              ];
        await execute(
            client,
            `select queen.${call}, $4::text, $5::float8, $6::timestamptz)::text`,
            [queue, ...values, transactionId, delaySeconds ?? null, deliverAt ?? null],
        );
        void this.#parts.queues.check(queue); // The caller's transaction must not wait for the broker.
        return transactionId;
    }

    /**
     * Runs one job after the last call with this key. Each call replaces the payload and the time.
     * @param {string} queue
     * @param {string} key
     * @param {unknown} payload
     * @param {When} when
     * @returns {Promise<string>} the job's id, which is the key
     */
    async debounce(queue, key, payload, when) {
        await this.#parts.broker.request('POST', 'timers', [timerOf(queue, key, payload, when)]);
        await this.#parts.queues.check(queue);
        return key;
    }

    /**
     * Gives a scheduled, held or retrying job another time.
     * @param {string} queue
     * @param {string} id
     * @param {When} when
     * @returns {Promise<boolean>} false if it is in another state, or unknown
     */
    async move(queue, id, when) {
        checkId(id, 'throw');
        return this.#change(queue, id, 'move', requiredTimeOf(when), [
            'ready',
            'running',
            'completed',
            'dead',
            'cancelled',
        ]);
    }

    /**
     * Adds a job at recurring times. It replaces the schedule with this key, and is safe at every start.
     * @param {string} queue
     * @param {string} key
     * @param {unknown} payload
     * @param {({ cron: string, timezone?: string } | { everySeconds: number }) & { overlap?: 'allow' | 'skip' }} options
     */
    async schedule(queue, key, payload, options) {
        checkOptions(options, 'cron', 'timezone', 'everySeconds', 'overlap');
        await this.#parts.broker.request('PUT', pathOf('schedules', queue, key), {
            payload,
            ...options,
        });
        await this.#parts.queues.check(queue);
    }

    /**
     * @param {string} queue
     * @param {string} key
     * @returns {Promise<boolean>} false if there was no such schedule
     */
    async unschedule(queue, key) {
        return (await this.#parts.broker.request('DELETE', pathOf('schedules', queue, key)))
            .deleted;
    }

    /** @type {(queue: string, id: string) => Promise<Job | null>} */
    get = (queue, id) => {
        checkId(id, 'warn');
        return this.#read(queue, id, {});
    };

    /**
     * Counts and lists the unfinished and failed jobs of a flow.
     * @param {string} key
     * @param {{ state?: 'scheduled' | 'held' | 'open' | 'failed', limit?: number, after?: string | null }} [options] choose the page of jobs
     * @returns {Promise<FlowStatus>}
     */
    async flow(key, options = {}) {
        checkOptions(options, 'state', 'limit', 'after');
        const status = await this.#parts.broker.request(
            'GET',
            `${pathOf('flows', key)}?${queryOf(options)}`,
        );
        return {
            ...status,
            jobs: status.jobs.map((/** @type {Job} */ job) => ({
                ...job,
                id: job.transactionId,
                payload: job.data,
            })),
        };
    }

    /**
     * Waits until the job is completed, dead or cancelled.
     * @param {string} queue
     * @param {string} id
     * @param {number} [seconds] after this time, the job is returned in its current state
     * @returns {Promise<Job | null>} null if the job has not appeared
     */
    async wait(queue, id, seconds = 30) {
        if (this.#parts.fake) return this.get(queue, id);
        checkId(id, 'warn');
        const deadline = performance.now() + seconds * 1000;
        if (Number.isNaN(deadline)) throw new RangeError('seconds must be a number');
        for (let group = {}; ;) {
            const timeout = Math.ceil(
                Math.max(1, Math.min(deadline - performance.now(), POLL_SECONDS * 1000)),
            );
            const job = await this.#read(queue, id, {
                wait: 'true',
                timeout: String(timeout),
                ...group,
            });
            if (
                performance.now() >= deadline ||
                (job && ['completed', 'dead', 'cancelled'].includes(job.state))
            )
                return job;
            if (job?.consumerGroup) group = { consumerGroup: job.consumerGroup }; // The queue may get a second group.
            if (!job) await sleep(Math.min(timeout, MISSING_QUEUE_MS));
        }
    }

    /**
     * Cancels the job, even if it is running.
     * @param {string} queue
     * @param {string} id
     * @returns {Promise<boolean>} false if it is completed, dead or unknown
     */
    cancel(queue, id) {
        checkId(id, 'warn');
        return this.#change(queue, id, 'cancel', { running: true }, ['completed', 'dead']);
    }

    /**
     * Runs a dead job again, with all its retries. A job that waits for a delay, a retry or its flow runs now.
     * @param {string} queue
     * @param {string} id
     * @returns {Promise<boolean>} false if it is running, completed, cancelled or unknown
     */
    async retry(queue, id) {
        checkId(id, 'throw');
        return this.#change(queue, id, 'run', {}, ['running', 'completed', 'cancelled']);
    }

    /**
     * Turns a function into a request listener for `queenctl work --post`, in Express or node:http. Mount it before any body parser.
     * @template Payload
     * @param {(payload: Payload, job: import('./types.mjs').RunningJob) => unknown} work
     * @param {string} [secret] the runner's, which keeps others from calling the function
     * @returns {ReturnType<typeof endpoint>}
     */
    handler(work, secret = process.env.QUEENCTL_WORK_SECRET) {
        return endpoint(this.#parts.broker, this.#parts.queues, work, secret);
    }

    /** @type {(queue: string, items: { transactionId: string, flow?: object }[], parts?: Parts) => Promise<Added[]>} */
    async #push(queue, items, parts = this.#parts) {
        if (
            items.some(({ transactionId: id }) => typeof (Object(id).toJSON?.() ?? id) !== 'string')
        )
            throw new TypeError('id must be a string');
        const results = await push(parts.broker, queue, items);
        const failure = results.find(({ status }) => status === 'failed');
        if (failure) throw new Error(`Queen did not store the job: ${failure.error}`);
        if (items.some(({ flow }, i) => flow && !results[i].flow))
            throw new Error(
                'Queen stored the job without its flow; upgrade every host to 0.8.0 or later',
            );
        await parts.queues.check(queue);
        return results.map((result) => ({
            id: result.transaction_id,
            duplicate: result.status === 'duplicate',
        }));
    }

    /** @type {(queue: string, id: string, query: Record<string, string>) => Promise<Job | null>} */
    async #read(queue, id, query) {
        try {
            return await this.#parts.groups.within(queue, (consumerGroup = '') =>
                this.#parts.broker.request(
                    'GET',
                    `${pathOf('jobs', queue, String(id))}?${new URLSearchParams({ consumerGroup, ...query })}`,
                ),
            );
        } catch (error) {
            if (isNotFound(error)) return null;
            throw error;
        }
    }

    /** @type {(queue: string, id: string, action: string, body: object, tooLate: string[]) => Promise<boolean>} */
    async #change(queue, id, action, body, tooLate) {
        try {
            await this.#parts.groups.within(queue, (consumerGroup) =>
                this.#parts.broker.request(
                    'POST',
                    `${pathOf('jobs', queue, String(id))}/${action}`,
                    { ...body, consumerGroup },
                ),
            );
            return true;
        } catch (error) {
            if (
                isNotFound(error) ||
                (hasStatus(error, 409) && tooLate.includes(error.answer.state ?? ''))
            )
                return false;
            throw error;
        }
    }
}
