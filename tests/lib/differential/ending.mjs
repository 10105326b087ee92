// The last step of every program: it consumes all that is left, and lists what is dead or still pending.
// Its answer does not depend on the order in which the broker serves partitions.
import { QUEUE_MODE } from '../queen.mjs';

/** @typedef {import('./client.mjs').Step} Step */

const WIDE = { batch: 1000, partitions: 64 };
const NO_LIMITS = { paused: false, maxConcurrency: 0, rateLimit: null };
const HOURS_BETWEEN_ROUNDS = 3; // longer than any lease or delay of a program
const MOST_ROUNDS = 8;
const MOST_SWEEPS = 100;

/** @type {<T>(values: T[]) => T[]} */
const distinct = (values) => [...new Set(values.map((value) => JSON.stringify(value)))].map((text) => JSON.parse(text));

/** Who has consumed from where. @type {(step: Step) => object[]} */
function consumersOf({ do: kind, queue, queues, next, namespace, task, consumerGroup }) {
    if (queues || next) return (queues ?? next).map((entry) => ({ queue: entry.queue, consumerGroup }));
    return ['pop', 'seek', 'seekPartition'].includes(kind) ? [{ queue, namespace, task, consumerGroup }] : [];
}

/** @type {(step: Step) => string[]} */
const queuesOf = (step) => [step, ...step.items ?? []].flatMap(({ queue }) => queue ?? []);

class Ending {
    /** @type {string[]} */
    delivered = [];

    /** @param {import('./client.mjs').Client} client @param {Step[]} steps */
    constructor(client, steps) {
        this.client = client;
        this.steps = steps;
        this.consumers = distinct(steps.flatMap(consumersOf));
    }

    async completeReceived() {
        const { received } = this.client;
        this.delivered.push(...received.map(({ consumerGroup, queue, id }) => `${id} of ${queue} to ${consumerGroup ?? QUEUE_MODE}`));
        if (!received[0]?.leaseId) return;
        await this.client.complete(received);
    }

    async liftLimits() {
        for (const { do: kind, queue, consumerGroup, options } of this.steps) {
            if (kind === 'pause') await this.client.perform({ do: 'resume', queue, consumerGroup });
            if (Object.keys(NO_LIMITS).some((name) => options?.[name])) await this.client.perform({ do: 'configure', queue, options: NO_LIMITS });
        }
    }

    /** One group's ack can release a job for another, so all consumers pop until none gets anything. @returns {Promise<boolean>} whether one did */
    async drain() {
        const atStart = this.delivered.length;
        for (let sweep = 0, before = -1; sweep < MOST_SWEEPS && this.delivered.length > before; sweep++) {
            before = this.delivered.length;
            for (const consumer of this.consumers) {
                await this.client.perform({ do: 'pop', ...consumer, ...WIDE });
                await this.completeReceived();
            }
        }
        return this.delivered.length > atStart;
    }

    /** @param {string} queue */
    async leftIn(queue) {
        const dead = await this.client.perform({ do: 'listDead', queue, limit: 1000 });
        const depth = await this.client.perform({ do: 'depth', queue });
        return {
            dead: dead.body.messages?.map(({ data, consumerGroup }) => `${data?.id} in ${consumerGroup}`).sort(),
            pending: depth.body.pending,
        };
    }
}

/**
 * @param {import('./client.mjs').Client} client
 * @param {Step[]} steps those that it has performed
 * @returns {Promise<import('./side.mjs').Answer>}
 */
export async function finish(client, steps) {
    const ending = new Ending(client, steps);
    await ending.completeReceived(); // the brokers may have chosen different partitions in the last step
    await ending.liftLimits();
    await ending.drain();
    for (let round = 0; round < MOST_ROUNDS; round++) {
        await client.perform({ do: 'pass', hours: HOURS_BETWEEN_ROUNDS });
        if (!await ending.drain()) break;
    }
    const queues = {};
    for (const queue of distinct(steps.flatMap(queuesOf))) queues[queue] = await ending.leftIn(queue);
    return { status: 0, body: { delivered: ending.delivered.sort(), queues }, warnings: '' };
}
