// The second part of make soak: random seeds, until its time is up. The first part is the suite `soak`.
import { randomInt } from 'node:crypto';
import fs from 'node:fs';
import { fileJobs } from './suites.mjs';

/** @typedef {import('./pool.mjs').Job} Job */

const DEFAULT_MINUTES = 30;
const SEEDS = { min: 1e4, max: 1e9 }; // the fixed seeds are lower

/**
 * The files that take a seed, and their variables. Each run is short, because the soak waits for the last ones.
 * @type {Record<string, (seed: number) => Record<string, string>>}
 */
const SEEDED = {
    'tests/e2e/*/*_model.test.mjs': (seed) => ({ QUEEN_TEST_SEED: `${seed}`, QUEEN_TEST_WALKS: '1' }),
    'tests/e2e/*/differential.test.mjs': (seed) => ({ QUEEN_TEST_SEED: `${seed}` }),
    'tests/chaos/*_ledger.test.mjs': (seed) => ({ QUEEN_LEDGER_SEED: `${seed}` }),
};

/**
 * The job's name is the command that repeats it. The first part has built what it needs.
 * @param {string} file
 * @param {Record<string, string>} variables
 * @returns {Job}
 */
function seedJob(file, variables) {
    const [job] = fileJobs(file);
    const name = [...Object.entries(variables).map((pair) => pair.join('=')), 'node tests/pool/run.mjs', file].join(' ');
    return { ...job, name, suite: 'random seeds', isSeed: true, needs: undefined, env: { ...job.env, ...variables, QUEEN_TEST_SOAK: undefined } };
}

/**
 * @param {number} minutes since the start of this process
 * @returns {Generator<Job>}
 */
function* seedsUntil(minutes) {
    const turns = Object.entries(SEEDED).flatMap(([pattern, variables]) => fs.globSync(pattern).sort().map((file) => ({ file, variables })));
    for (let turn = 0; process.uptime() < 60 * minutes; turn++) {
        const { file, variables } = turns[turn % turns.length];
        const job = seedJob(file, variables(randomInt(SEEDS.min, SEEDS.max)));
        console.log(`started: ${job.name}`);
        yield job;
    }
}

/**
 * Throws at once if MINUTES is no number.
 * @returns {Iterator<Job>} a job for each file in turn, with a new seed. Take one only to start it.
 */
export function randomSeeds() {
    const text = process.env.QUEEN_TEST_SOAK_MINUTES || String(DEFAULT_MINUTES);
    if (!/^\d+(\.\d+)?$/.test(text)) throw new Error(`MINUTES must be a number, not "${text}"`);
    return seedsUntil(Number(text));
}

export const NO_SEED_RAN = 'no random seed ran: the long forms took all the time. Give make soak more MINUTES.';
