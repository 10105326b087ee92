// Looks for a difference in random programs, confirms it, and shrinks its program.
import { Author } from './author.mjs';
import { plain } from './compare.mjs';
import { kindOf, runProgram } from './lockstep.mjs';
import { shrink } from './shrink.mjs';

/**
 * @typedef {import('./client.mjs').Step} Step
 * @typedef {{seed?: number, steps: Step[], difference: import('./lockstep.mjs').Difference}} Finding
 */

/** A difference counts only if it recurs, with the same values, in each of so many calm runs. */
const REPEATS = 8;

/** A list or object may hold measured durations, so only its size counts. @type {(value: unknown) => unknown} */
const outline = (value) => (typeof value === 'object' && value !== null ? Object.keys(value).length : plain(String(value)));

/** Chance gives the two sides the same pair of different values in at most a quarter of all runs. @param {Finding} finding */
function fingerprint({ steps, difference: { mismatches: [{ path, released, current }] } }) {
    return JSON.stringify([steps.length, path, outline(released), outline(current)]);
}

export class Search {
    /** @type {Record<string, number>} how many programs ended in each way */
    counts = {};

    /** @param {import('./lockstep.mjs').Sides} sides */
    constructor(sides) {
        this.sides = sides;
    }

    /** @param {Step[]} program @param {string} kind @param {boolean} calmly @returns {Promise<Finding | undefined>} */
    async #repeat(program, kind, calmly) {
        const { steps, difference } = await runProgram(this.sides, program, { calmly });
        return difference && kindOf(difference) === kind ? { steps, difference } : undefined;
    }

    /** @param {Step[]} program @param {string} kind @returns {Promise<Finding | undefined>} */
    async #confirm(program, kind) {
        const first = await this.#repeat(program, kind, true);
        for (let i = 1; first && i < REPEATS; i++) {
            const next = await this.#repeat(program, kind, true);
            if (!next || fingerprint(next) !== fingerprint(first)) return undefined;
        }
        return first;
    }

    /** @param {Step[]} program @param {string} kind @returns {Promise<Finding | undefined>} */
    async #shortest(program, kind) {
        const failsOnce = async (candidate) => (await this.#repeat(candidate, kind, false))?.steps;
        const short = await this.#confirm(await shrink(program, failsOnce), kind);
        if (short) return short;

        // That has led to a program that fails by chance, so confirm each cut.
        let best = await this.#confirm(program, kind);
        if (!best) return undefined;
        await shrink(program, async (candidate) => {
            const finding = await failsOnce(candidate) && await this.#confirm(candidate, kind);
            best = finding || best;
            return finding?.steps;
        });
        return best;
    }

    /** @param {string} ending */
    #count(ending) {
        this.counts[ending] = (this.counts[ending] ?? 0) + 1;
    }

    /** @param {import('./lockstep.mjs').Program} program @returns {Promise<Finding | undefined>} */
    async check(program) {
        const { steps, difference, endedByChoice } = await runProgram(this.sides, program);
        this.#count('programs');
        if (endedByChoice) this.#count('cut short by a free choice');
        else if (!difference) this.#count('agreed at every step');
        if (!difference) return undefined;

        const kind = kindOf(difference);
        const finding = await this.#repeat(steps, kind, true) && await this.#shortest(steps, kind);
        if (!finding) this.#count(`did not recur (${kind})`);
        return finding;
    }

    /** @param {number} firstSeed @param {number} programs @param {number} length @returns {Promise<Finding | undefined>} the first */
    async checkSeeds(firstSeed, programs, length) {
        for (let seed = firstSeed; seed < firstSeed + programs; seed++) {
            const finding = await this.check((client) => new Author(seed, client).program(length));
            if (finding) return { ...finding, seed };
        }
        return undefined;
    }
}
