// Answers the requests of a fake from memory.
import { randomUUID } from 'node:crypto';
import { hostname } from 'node:os';
import { BadRequest, checkDelay, checkFlow, checkSchedule } from './fake_refusals.mjs';
import { FakeStore } from './fake_store.mjs';
import { showFlow, showJob, showQueue } from './fake_views.mjs';

/**
 * @import { Definition } from '../tasks/task_options.mjs'
 * @import { Item } from './fake_store.mjs'
 * @import { Query } from './fake_views.mjs'
 */

/**
 * @typedef {import('./fake_store.mjs').AddedJob} AddedJob
 * @typedef {{ queue: string, key: string } & Record<string, unknown>} AddedSchedule
 * @typedef {{ method: string, path: string[], query: Query, body: any }} Request
 */

const API_PATH = '/api/v1/';
const DEFAULT_OPTIONS = {
    leaseScope: 'message',
    retryLimit: 3,
    retryDelay: 1000,
    dedupWindowSeconds: 3600,
    paused: false,
};

export class FakeBroker {
    store = new FakeStore();
    /** @type {AddedSchedule[]} */
    schedules = [];
    /** @type {Map<string, object>} */
    #options = new Map();
    /** @type {Set<{ queues: string[] }>} */
    #workers = new Set();

    /**
     * @param {string[]} queues
     * @param {number} concurrency
     * @returns {() => void} removes the worker from the list
     */
    addWorker(queues, concurrency) {
        const now = new Date().toISOString();
        const worker = {
            id: randomUUID(),
            kind: 'node',
            host: hostname(),
            pid: process.pid,
            state: 'working',
            queues,
            concurrency,
            running: 0,
            startedAt: now,
            lastSeenAt: now,
            stuckQueues: [],
        };
        this.#workers.add(worker);
        return () => this.#workers.delete(worker);
    }

    /** @param {string} queue */
    optionsOf(queue) {
        return { ...DEFAULT_OPTIONS, ...this.#options.get(queue) };
    }

    /**
     * @param {unknown} url
     * @param {RequestInit} [request]
     */
    fetch = async (url, { method = 'GET', body } = {}) => {
        const { pathname, searchParams } = new URL(String(url));
        try {
            const answer = this.#answer({
                method,
                path: pathname.slice(API_PATH.length).split('/').map(decodeURIComponent),
                query: Object.fromEntries(searchParams),
                body: body && JSON.parse(String(body)),
            });
            this.store.release();
            return new Response(JSON.stringify(answer), { status: answer.status ?? 200 });
        } catch (error) {
            if (!(error instanceof BadRequest)) throw error;
            return new Response(JSON.stringify({ error: error.message }), { status: 400 });
        }
    };

    /**
     * @param {Request} request
     * @returns {any} with a `status` if it is a refusal
     */
    #answer({ method, path, query, body }) {
        const [route, first, second, action] = path;
        switch (`${method} ${route}`) {
            case 'POST push':
                return this.#pushAll(body.items);
            case 'POST timers':
                return this.#setTimer(body[0]);
            case 'GET jobs':
                return second ? this.#act(first, second) : showQueue(this.store, first, query);
            case 'POST jobs':
                if (second) return this.#act(first, second, action, body);
                return { count: this.store.cancelAll(first, body.state), skipped: 0 };
            case 'GET workers':
                return this.#listWorkers(query.queue);
            case 'GET consumer-groups':
                return [];
            case 'GET flows':
                return showFlow(this.store, first, query);
            case 'PUT schedules':
                return this.#schedule(first, second, body);
            case 'DELETE schedules':
                return this.#unschedule(first, second);
            case 'POST definitions':
                return this.#define(body.queues);
            case 'POST configure':
                return this.#configure(body.queue, body.options);
            default:
                return { options: this.optionsOf(second) };
        }
    }

    /** @param {string} queue */
    #listWorkers(queue) {
        const workers = [...this.#workers].filter(({ queues }) => queues.includes(queue));
        return { workers, total: workers.length };
    }

    /** @param {Item[]} items */
    #pushAll(items) {
        for (const item of items) {
            checkDelay(item);
            checkFlow(item.flow);
        }
        return items.map((item) => this.#push(item));
    }

    /** @param {Item} item */
    #push(item) {
        const hasDedupWindow = this.optionsOf(item.queue).dedupWindowSeconds !== 0;
        const original = this.store.findOriginal(item, hasDedupWindow);
        if (original) return { status: 'duplicate', transaction_id: original.id, flow: item.flow };
        this.store.add(item);
        return { status: 'queued', transaction_id: item.transactionId, flow: item.flow };
    }

    /** @param {any} timer */
    #setTimer(timer) {
        checkDelay(timer);
        this.store.debounce({ ...timer, transactionId: timer.timerKey, payload: timer.data });
        return {};
    }

    /**
     * Shows a job, after the action if there is one.
     * @param {string} queue
     * @param {string} id
     * @param {string} [action]
     * @param {any} [body]
     */
    #act(queue, id, action, body) {
        if (action === 'move') checkDelay(body);
        const job = this.store.find(queue, id);
        if (!job) return { status: 404, error: 'Job not found' };
        /** @type {Record<string, () => boolean>} */
        const actions = {
            cancel: () => this.store.cancel(job),
            run: () => this.store.retry(job),
            move: () => this.store.move(job, body),
            progress: () => this.store.setProgress(job, body.progress),
        };
        if (action && !actions[action]()) return { status: 409, state: job.state };
        return showJob(this.store, job);
    }

    /**
     * @param {string} queue
     * @param {string} key
     * @param {object} schedule
     */
    #schedule(queue, key, schedule) {
        checkSchedule(schedule);
        this.#unschedule(queue, key);
        this.schedules.push({ queue, key, ...schedule });
        return {};
    }

    /**
     * @param {string} queue
     * @param {string} key
     */
    #unschedule(queue, key) {
        const others = this.schedules.filter((each) => each.queue !== queue || each.key !== key);
        const deleted = others.length < this.schedules.length;
        this.schedules = others;
        return { deleted };
    }

    /** @param {Record<string, Definition>} queues */
    #define(queues) {
        for (const [queue, { options, schedules = {} }] of Object.entries(queues)) {
            this.#configure(queue, options);
            for (const [key, schedule] of Object.entries(schedules)) {
                this.#schedule(queue, key, schedule);
            }
        }
        return { warnings: [] };
    }

    /**
     * @param {string} queue
     * @param {object} changes
     */
    #configure(queue, changes) {
        const options = { ...this.optionsOf(queue), ...changes };
        this.#options.set(queue, options);
        return { options };
    }
}
