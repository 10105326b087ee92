// Random walks against the model of a job queue, with and without flows, on two hosts. lib/model/runs.mjs says how to repeat one.
import { describe, it } from 'node:test';
import { REQUIRED_JOB_CASES } from '../../lib/model/coverage.mjs';
import { runJobWalks } from '../../lib/model/jobs/walk.mjs';
import {
    COMMON_SETTINGS, count, FIRST_SEED, FULL_STEPS, IS_FULL, IS_QUICK, itMetEveryCase, seedsOf, SETTINGS, WALKS, WALKS_PER_DATABASE, withTwoHosts,
} from '../../lib/model/runs.mjs';

// Quick walks end soon after their first kill.
const JOB_STEPS = Number(process.env.QUEEN_TEST_STEPS ?? (IS_QUICK ? 180 : FULL_STEPS));
const MOST_FURTHER_ROUNDS = 15;

describe('the model of a job queue', () => {
    const counts = {};

    for (const withFlows of [false, true]) {
        (IS_QUICK ? SETTINGS.slice(0, 1) : SETTINGS).forEach(([name, env], index) => it(`agrees with the server${withFlows ? ' on flows' : ''}: ${name}`, async () => {
            const seeds = seedsOf(index);
            while (seeds.length > 0) {
                await withTwoHosts({ ...COMMON_SETTINGS, ...env }, async (hosts) => {
                    count(counts, await runJobWalks(hosts, seeds.splice(0, WALKS_PER_DATABASE), JOB_STEPS, withFlows));
                });
            }
        }));
    }

    // A dozen seeds meet the rarest cases only about once, and not in every run.
    it('agrees on further seeds, until no case is missing', { skip: !IS_FULL && 'the run is too short' }, async () => {
        let seed = Math.ceil((FIRST_SEED + WALKS) / SETTINGS.length) * SETTINGS.length; // its remainder selects the first settings
        for (let round = 0; round < MOST_FURTHER_ROUNDS && REQUIRED_JOB_CASES.some((name) => !counts[name]); round++) {
            const seeds = Array.from({ length: 4 }, () => (seed += SETTINGS.length));
            await withTwoHosts({ ...COMMON_SETTINGS, ...SETTINGS[0][1] }, async (hosts) => {
                for (const withFlows of [false, true]) count(counts, await runJobWalks(hosts, seeds.splice(0, 2), JOB_STEPS, withFlows));
            });
        }
    });

    itMetEveryCase(counts, REQUIRED_JOB_CASES);
});
