// Random walks against the model of a job queue, with and without flows, on two hosts. lib/model/runs.mjs says how to repeat one.
import { describe, it } from 'node:test';
import { REQUIRED_JOB_CASES } from '../../lib/model/coverage.mjs';
import { runJobWalks } from '../../lib/model/jobs/walk.mjs';
import { COMMON_SETTINGS, count, FULL_STEPS, IS_QUICK, itMetEveryCase, seedsOf, SETTINGS, WALKS_PER_DATABASE, withTwoHosts } from '../../lib/model/runs.mjs';

// Quick walks end soon after their first kill.
const JOB_STEPS = Number(process.env.QUEEN_TEST_STEPS ?? (IS_QUICK ? 180 : FULL_STEPS));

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

    itMetEveryCase(counts, REQUIRED_JOB_CASES);
});
