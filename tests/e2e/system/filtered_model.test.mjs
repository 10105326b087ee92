// The queue model's walks with a filtered group, which must act as a plain group that sees only the matches, under the queue's offsets.
// lib/model/runs.mjs says how to repeat one.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { FILTER_PATIENCE, holding } from '../../lib/internals/named_timers.mjs';
import { REQUIRED_FILTERED_CASES } from '../../lib/model/coverage.mjs';
import { FILTERED_VARIANT } from '../../lib/model/filtered/steps.mjs';
import { COMMON_SETTINGS, count, IS_QUICK, seedsOf, SETTINGS, STEPS, VARIANT_WALKS, WALKS_PER_DATABASE, withTwoHosts } from '../../lib/model/runs.mjs';
import { runWalks } from '../../lib/model/walk.mjs';

const PATIENT = holding(FILTER_PATIENCE);

it('agrees with the server about a filtered group', async () => {
    const counts = {};
    for (const [index, [, env]] of SETTINGS.slice(0, IS_QUICK ? 1 : undefined).entries()) {
        const seeds = seedsOf(index).slice(0, VARIANT_WALKS);
        while (seeds.length > 0) {
            await withTwoHosts({ ...COMMON_SETTINGS, ...PATIENT, ...env }, async (hosts) => {
                count(counts, await runWalks(hosts, seeds.splice(0, WALKS_PER_DATABASE), STEPS, FILTERED_VARIANT));
            });
        }
    }
    if (!process.env.QUEEN_TEST_SEED) assert.deepEqual(REQUIRED_FILTERED_CASES.filter((name) => !counts[name]), []);
});
