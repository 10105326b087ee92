// Answers the requests of a fake from memory.
import { FAILED, FakeStore } from './fake_store.mjs';

/**
 * @import { Definition } from '../tasks/task_options.mjs'
 * @import { Item } from './fake_store.mjs'
 */

/**
 * @typedef {import('./fake_store.mjs').AddedJob} AddedJob
 * @typedef {{ queue: string, key: string } & Record<string, unknown>} AddedSchedule
 * @typedef {Record<string, string>} Query
 * @typedef {{ method: string, path: string[], query: Query, body: any }} Request
 */

const API_PATH = '/api/v1/';
const DEFAULT_OPTIONS = { leaseScope: 'message', retryLimit: 3, paused: false };

/** @type {Record<string, string[]>} */
const STATES_IN_FLOW = {
    scheduled: ['scheduled'],
    held: ['held'],
    open: ['ready', 'running', 'retrying'],
    failed: FAILED,
};

/** @param {AddedJob} job */
function shown(job) {
    return { ...job, transactionId: job.id, data: job.payload, consumerGroup: null };
}

export class FakeBroker {
    store = new FakeStore();
    /** @type {AddedSchedule[]} */
    schedules = [];
    /** @type {Map<string, object>} */
    #options = new Map();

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
        const answer = this.#answer({
            method,
            path: pathname.slice(API_PATH.length).split('/').map(decodeURIComponent),
            query: Object.fromEntries(searchParams),
            body: body && JSON.parse(String(body)),
        });
        this.store.release();
        return new Response(JSON.stringify(answer), { status: answer.status ?? 200 });
    };

    /**
     * @param {Request} request
     * @returns {any} with a `status` if it is a refusal
     */
    #answer({ method, path, query, body }) {
        const [route, first, second, action] = path;
        switch (`${method} ${route}`) {
            case 'POST push':
                return body.items.map((/** @type {Item} */ item) => this.#push(item));
            case 'POST timers':
                return this.#setTimer(body[0]);
            case 'GET jobs':
                return second ? this.#act(first, second) : this.#list(first, query);
            case 'POST jobs':
                return this.#act(first, second, action, body);
            case 'GET flows':
                return this.#flow(first, query);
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

    /** @param {Item} item */
    #push(item) {
        const original = this.store.findOriginal(item);
        if (original) return { status: 'duplicate', transaction_id: original.id, flow: item.flow };
        this.store.add(item);
        return { status: 'queued', transaction_id: item.transactionId, flow: item.flow };
    }

    /** @param {any} timer */
    #setTimer(timer) {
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
        return shown(job);
    }

    /**
     * @param {string} queue
     * @param {Query} query
     */
    #list(queue, { state, limit = '100', after = '-1' }) {
        const all = this.store.jobsOf(queue);
        const rest = all.slice(Number(after) + 1).filter((job) => !state || job.state === state);
        const next = rest[Number(limit)];
        return {
            jobs: rest.slice(0, Number(limit)).map(shown),
            nextAfter: next ? String(all.indexOf(next) - 1) : null,
        };
    }

    /**
     * @param {string} key
     * @param {Query} query
     */
    #flow(key, { state }) {
        const members = this.store.jobs.filter((job) => job.flow?.key === key);
        const unfinished = members.filter((job) => job.state !== 'completed');
        /** @param {string} name */
        const only = (name) => members.filter((job) => STATES_IN_FLOW[name]?.includes(job.state));
        return {
            key,
            scheduled: only('scheduled').length || undefined,
            held: only('held').length,
            open: only('open').length,
            failed: only('failed').length,
            jobs: (state ? only(state) : unfinished).map(shown),
            nextAfter: null,
        };
    }

    /**
     * @param {string} queue
     * @param {string} key
     * @param {object} schedule
     */
    #schedule(queue, key, schedule) {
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
