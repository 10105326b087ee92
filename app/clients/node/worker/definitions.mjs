// Sends the definitions of a worker's tasks: at its start, and when the broker asks for them.
// The broker decides whose definition is in force.
import { sendDefinitions } from '../client/definitions.mjs';
import { readQueue } from '../client/queues.mjs';
import { hasStatus, isOutOfScope, requestFailure } from '../errors.mjs';
import { toJson } from '../http/json.mjs';

/**
 * @import { QueueOptions } from '../client/queues.mjs'
 * @import { Broker } from '../http/broker.mjs'
 * @import { QueueWork } from './work_options.mjs'
 */

/**
 * @typedef {object} QueueDescription
 * @property {QueueOptions} options
 * @property {string[]} consumerGroups
 * @property {import('../client/queues.mjs').GroupOptions} [groupOptions]
 */

/**
 * @typedef {object} Sent
 * @property {Map<string, QueueDescription>} descriptions By queue.
 * @property {Map<string, string>} problems By queue, for each definition that was not accepted.
 */

/** @typedef {(queues: object) => Promise<any>} Post */

/** Each request is one transaction, which locks its queues. */
const TASKS_IN_A_REQUEST = 100;

/** A request that fails after this time may be too much for a busy database. Later ones shrink. */
const SLOW_MS = 10_000;
const FEWEST_TASKS_IN_A_REQUEST = 10;

/** The time between tries to make the worker known to a broker that may have no record of it. */
const REGISTER_MS = 30_000;

export class Definitions {
    #broker;
    #workerId;
    #startedAt = performance.now();
    #batchSize = TASKS_IN_A_REQUEST;

    /**
     * The tasks whose definitions the broker has accepted.
     * @type {Set<QueueWork>}
     */
    #accepted = new Set();

    /** When to send them all again, because the broker may have no record of some. */
    #registerAt = Infinity;
    #isAnswering = false;

    /**
     * @param {Broker} broker
     * @param {string} workerId
     */
    constructor(broker, workerId) {
        this.#broker = broker;
        this.#workerId = workerId;
    }

    /** @param {QueueWork[]} tasks */
    sendFirst(tasks) {
        return this.#send(tasks, (queues) => this.#post(queues));
    }

    /**
     * Logs what changes and what fails.
     * @param {QueueWork[]} tasks
     * @returns {Promise<Sent>}
     */
    async sendAgain(tasks) {
        const sent = await this.#send(tasks, async (queues) => {
            const answer = await this.#post(queues);
            for (const change of answer.changes) this.#broker.warn(changeText(change));
            return answer;
        });
        if (this.#broker.closed) return sent;
        for (const reason of reasonsOf(sent.problems)) {
            this.#broker.warn(`The worker cannot send definitions, and will try again: ${reason}`);
        }
        return sent;
    }

    /**
     * Sends what the answer to a heartbeat asks for.
     * @param {string[] | undefined} wanted Absent if the host has no record of the definitions.
     * @returns {Promise<Sent | undefined>}
     */
    async answer(wanted) {
        if (!wanted) this.#registerSoon();
        if (this.#isAnswering) return undefined;

        const registers = performance.now() >= this.#registerAt;
        if (registers) this.#registerAt = Infinity;
        const due = [...this.#accepted].filter(({ queue }) => registers || wanted?.includes(queue));
        this.#isAnswering = true;
        const sent = await this.sendAgain(due);
        this.#isAnswering = false;
        if (registers && sent.problems.size > 0) this.#registerSoon();
        return sent;
    }

    #registerSoon() {
        this.#registerAt = Math.min(this.#registerAt, performance.now() + REGISTER_MS);
    }

    /** @param {object} queues */
    #post(queues) {
        const uptimeMs = Math.floor(performance.now() - this.#startedAt);
        const route = `workers/${this.#workerId}/definitions?uptimeMs=${uptimeMs}`;
        return sendDefinitions(this.#broker, route, queues);
    }

    /**
     * @param {QueueWork[]} tasks
     * @param {Post} post
     * @returns {Promise<Sent>} Never rejects.
     */
    async #send(tasks, post) {
        const sent = { descriptions: new Map(), problems: new Map() };
        const rest = [...tasks];
        while (rest.length > 0) {
            const batch = rest.splice(0, this.#batchSize);
            await this.#sendBatch(batch, post, sent);
        }
        return sent;
    }

    /**
     * The broker refuses a request whole, so it is halved until the task at fault is alone.
     * @param {QueueWork[]} tasks
     * @param {Post} post
     * @param {Sent} sent Gets the results.
     */
    async #sendBatch(tasks, post, sent) {
        const queues = Object.fromEntries(tasks.map((task) => [task.queue, task.definition]));
        const start = performance.now();
        try {
            const answer = await post(queues);
            for (const task of tasks) {
                this.#accepted.add(task);
                sent.descriptions.set(task.queue, answer.queues[task.queue]);
            }
        } catch (error) {
            if (performance.now() - start >= SLOW_MS) {
                const halved = Math.floor(this.#batchSize / 2);
                this.#batchSize = Math.max(halved, FEWEST_TASKS_IN_A_REQUEST);
            }
            const othersMayPass = tasks.length > 1 && (refusesContent(error) || !isJson(queues));
            if (othersMayPass) {
                const half = Math.ceil(tasks.length / 2);
                await this.#sendBatch(tasks.slice(0, half), post, sent);
                await this.#sendBatch(tasks.slice(half), post, sent);
            } else if (isOutOfScope(error)) {
                await this.#doWithout(tasks[0].queue, sent);
            } else {
                for (const { queue } of tasks) sent.problems.set(queue, requestFailure(error));
            }
        }
    }

    /**
     * A token that can only consume serves a queue that someone else has defined.
     * @param {string} queue
     * @param {Sent} sent
     */
    async #doWithout(queue, sent) {
        try {
            await readQueue(this.#broker, queue);
            this.#broker.warn(
                `The token may not define ${queue}, so this worker sets no options or schedules`,
            );
        } catch (error) {
            sent.problems.set(queue, requestFailure(error));
        }
    }
}

/**
 * @param {Map<string, string>} problems By queue.
 * @returns {string[]} Each problem once, with its queues.
 */
export function reasonsOf(problems) {
    const groups = Map.groupBy(problems.keys(), (queue) => problems.get(queue));
    return Array.from(groups, ([problem, queues]) => `${problem} (for ${queues.join(', ')})`);
}

/**
 * Whether the broker has refused something in the request, as opposed to being unavailable.
 * @param {unknown} error
 */
function refusesContent(error) {
    if (hasStatus(error, 400, 403, 409, 413, 500, 507)) return true;
    if (!hasStatus(error, 503)) return false;
    const code = error.answer.code ?? error.answer.error;
    return code === 'encryption_key_missing' || code === 'timers_disabled';
}

/** @param {object} value */
function isJson(value) {
    try {
        toJson(value);
        return true;
    } catch {
        return false;
    }
}

/**
 * It leaves out a schedule's content, whose payload may be secret.
 * @param {{ queue: string, kind: string, name?: string, from?: unknown, to?: unknown }} change
 */
function changeText({ queue, kind, name, from, to }) {
    const subject = `This worker's definition of ${queue}`;
    if (kind === 'queue') return `${subject} has created its queue again`;
    if (kind === 'schedule') return `${subject} has ${to ? 'set' : 'deleted'} the schedule ${name}`;
    return `${subject} has changed ${name} from ${JSON.stringify(from)} to ${JSON.stringify(to)}`;
}
