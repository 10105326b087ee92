// The queue model's walks with retentionBytes, beside leases, readers, replays and conditional appends. lib/model/runs.mjs says how to repeat one.
import { describe, it } from 'node:test';
import { REQUIRED_SIZE_CASES } from '../../lib/model/coverage.mjs';
import { COMMON_SETTINGS, count, IS_QUICK, itMetEveryCase, seedsOf, SETTINGS, STEPS, VARIANT_WALKS, WALKS_PER_DATABASE, withTwoHosts } from '../../lib/model/runs.mjs';
import { SIZE_VARIANT } from '../../lib/model/steps_size.mjs';
import { runWalks } from '../../lib/model/walk.mjs';

const QUICK_STEPS = 150;

describe('the queue model with a size limit', () => {
    const counts = {};

    (IS_QUICK ? SETTINGS.slice(0, 1) : SETTINGS).forEach(([name, env], index) => it(`agrees with the server: ${name}`, async () => {
        const seeds = seedsOf(index).slice(0, VARIANT_WALKS);
        while (seeds.length > 0) {
            await withTwoHosts({ ...COMMON_SETTINGS, ...env }, async (hosts) => {
                count(counts, await runWalks(hosts, seeds.splice(0, WALKS_PER_DATABASE), IS_QUICK ? QUICK_STEPS : STEPS, SIZE_VARIANT));
            });
        }
    }));

    itMetEveryCase(counts, REQUIRED_SIZE_CASES);
});
