// Runs one program against both brokers, a step at a time, up to the first difference.
import { randomUUID } from 'node:crypto';
import { quiet } from '../quiet.mjs';
import { Client } from './client.mjs';
import { choseOtherPartitions, mismatches, reworded } from './compare.mjs';
import { finish } from './ending.mjs';

/**
 * @typedef {import('./client.mjs').Step} Step
 * @typedef {import('./side.mjs').Answer} Answer
 * @typedef {{released: import('./side.mjs').Side, current: import('./side.mjs').Side}} Sides
 * @typedef {{step: Step, released: Answer, current: Answer, received: import('./client.mjs').Delivery[]}} Exchange
 * @typedef {Exchange & {mismatches: import('./compare.mjs').Mismatch[]}} Difference
 * @typedef {Step[] | ((client: Client) => Iterable<Step>)} Program a function may look at what the release has delivered so far
 * @typedef {{steps: Step[], difference?: Difference, endedByChoice?: boolean}} Outcome
 * @typedef {{calmly?: boolean}} Options
 *     calmly: each step waits until both brokers are idle, so that it does not matter which is faster
 */

export const FINISH = { do: 'finish' };

/** Like Promise.all(), but leaves nothing running. @type {<T>(promises: Promise<T>[]) => Promise<T[]>} */
const all = (promises) => Promise.allSettled(promises).then(() => Promise.all(promises));

class Run {
    /** @type {Exchange[]} */
    history = [];

    /** @param {Sides} sides @param {Options} options */
    constructor({ released, current }, { calmly = false }) {
        this.tenant = randomUUID();
        this.clients = [released, current].map((side) => new Client(side, this.tenant));
        this.calmly = calmly;
    }

    get steps() {
        return this.history.map(({ step }) => step);
    }

    /** @param {Step} step @returns {Promise<Difference | undefined>} */
    async take(step) {
        const [released, current] = await all(this.clients.map((client) => (step.do === FINISH.do ? finish(client, this.steps) : client.perform(step))));
        if (this.calmly) await quiet(...new Set(this.clients.flatMap(({ side }) => [side.instance, side.database])));
        const exchange = { step, released, current, received: this.clients[0].received };
        this.history.push(exchange);
        const found = mismatches(released, reworded(current, this.clients[1].side.rewordings));
        return found.length > 0 ? { ...exchange, mismatches: found } : undefined;
    }

    /** @param {Iterable<Step>} steps @returns {Promise<Partial<Outcome>>} */
    async takeAll(steps) {
        for (const step of steps) {
            const difference = await this.take(step);
            if (this.clients[1].side.endings.some((ends) => ends(this.history.at(-1), this.steps))) return { endedByChoice: true };
            if (!difference) continue;
            if (!choseOtherPartitions(...this.clients.map(({ received }) => received))) return { difference };
            // The next steps would mean different things to the two, but the totals must still agree.
            return { ...await this.takeAll([FINISH]), endedByChoice: true };
        }
        return {};
    }
}

/**
 * Each run has a tenant of its own, so all programs can use the same names.
 * @param {Sides} sides @param {Program} program @param {Options} options
 * @returns {Promise<Outcome>}
 */
export async function runProgram(sides, program, options = {}) {
    const run = new Run(sides, options);
    try {
        const outcome = await run.takeAll(Array.isArray(program) ? program : program(run.clients[0]));
        return { ...outcome, steps: run.steps };
    } finally {
        await all(run.clients.map(({ side }) => side.forget(run.tenant)));
    }
}

/** The kind of a difference, which shrinking keeps. @type {(difference: Difference) => string} */
export const kindOf = ({ step, mismatches: [first] }) => `${step.do}: ${first.path.replace(/\.\d+/g, '')}`;
