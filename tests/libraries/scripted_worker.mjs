// A real Node worker of one queue, on a clock that the test moves, with answers that it scripts.
import FakeTimers from '@sinonjs/fake-timers';
import { Broker } from '../../app/clients/node/http/broker.mjs';
import { Jobs } from '../../app/clients/node/index.mjs';

const TIMERS = ['Timeout', 'Interval', 'Immediate'].flatMap((name) => [`set${name}`, `clear${name}`]);

/** Thrown by a route to answer with this status. */
export class Refusal extends Error {
    constructor(status) {
        super('refused');
        this.status = status;
    }
}

export const refuse = (status) => () => Promise.reject(new Refusal(status));

export function delay(ms) {
    return new Promise((resolve) => {
        setTimeout(resolve, ms);
    });
}

// Each test continues this time, because the workers of a process share their suspects.
let nowMs = 0;

export class ScriptedWorker {
    /** Messages that the worker has not fetched. */
    ready = [];
    /** The `job` of each handler that has started. */
    started = [];
    log = [];
    #requests = [];
    #clock;

    /** By the first part of the path. A test may replace any. */
    routes = {
        'resources': () => ({ options: { leaseScope: 'message', retryLimit: 3 } }),
        'consumer-groups': () => [],
        'workers': () => ({ success: true }),
        'lease': () => ({ success: true }),
        'jobs': () => ({ state: 'running' }),
        'pop': (body) => this.#take(body),
        'ack': ({ acknowledgments, next }) => {
            const results = acknowledgments.map(() => ({ success: true }));
            return next ? { results, next: this.#take(next) } : results;
        },
    };

    /** A handler takes its payload's `ms`, whatever it is told, and returns its `result`. */
    constructor(t, options) {
        this.#clock = FakeTimers.install({ now: nowMs, toFake: TIMERS });
        t.mock.method(performance, 'now', () => this.#clock.now);
        t.mock.method(process, 'uptime', () => this.#clock.now / 1000);
        t.mock.method(Math, 'random', () => 0);
        t.mock.method(Broker.prototype, 'pause', (ms) => delay(Math.max(ms, 0)));

        const mail = async ({ ms, result }, job) => {
            this.started.push(job);
            await delay(ms);
            return result;
        };
        const logger = { warn: (_fields, text) => this.log.push(text) };
        const jobs = new Jobs({ fetch: (url, init) => this.#answer(url, init) });
        this.worker = jobs.work({ mail }, { logger, graceSeconds: 0, contain: false, ...options });
        t.after(async () => {
            this.worker.stop();
            await this.pass(30);
            nowMs = this.#clock.now;
            this.#clock.uninstall();
        });
    }

    add(id, data, fields) {
        this.ready.push({
            queue: 'mail',
            consumerGroup: '__QUEUE_MODE__',
            partition: 'Default',
            partitionId: id,
            transactionId: id,
            leaseId: 'lease',
            deliveryAttempt: 1,
            data,
            ...fields,
        });
    }

    pass(seconds) {
        return this.#clock.tickAsync(seconds * 1000);
    }

    /** The bodies of the requests to a route. */
    sent(route) {
        return this.#requests.filter((request) => request.route === route).map(({ body }) => body);
    }

    /** Such as "a completed", for each ack that was sent. */
    get acks() {
        const acks = this.sent('ack').flatMap((body) => body.acknowledgments);
        return acks.map(({ transactionId, status }) => `${transactionId} ${status}`);
    }

    #take({ queues: [{ batch }] }) {
        return { messages: this.ready.splice(0, batch) };
    }

    async #answer(url, init) {
        const route = new URL(url).pathname.split('/')[3];
        const body = init.body && JSON.parse(init.body);
        this.#requests.push({ route, body });
        try {
            return responseOf(200, await this.routes[route](body));
        } catch (error) {
            if (error instanceof Refusal) return responseOf(error.status, { error: error.message });
            throw error;
        }
    }
}

/** A real Response could need turns of the event loop, during which the clock would move on. */
function responseOf(status, body) {
    const text = async () => JSON.stringify(body);
    return { status, ok: status === 200, headers: new Map(), text };
}
