// Random walks against the model of a queue, with messages set aside in the middle of their batches. lib/model/runs.mjs says how to repeat one.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { COMMON_SETTINGS, count, IS_QUICK, seedsOf, SETTINGS, STEPS, VARIANT_WALKS, WALKS_PER_DATABASE, withTwoHosts } from '../../lib/model/runs.mjs';
import { SET_ASIDE_VARIANT } from '../../lib/model/steps_set_aside.mjs';
import { runWalks } from '../../lib/model/walk.mjs';

const QUICK_STEPS = 200;
const REQUIRED = ['passed', 'batch cut', 'kept by a move', 'a second message', 'named by an ack'];

it('agrees with the server about set-aside messages', async () => {
    const counts = {};
    for (const [index, [, env]] of SETTINGS.slice(0, IS_QUICK ? 1 : undefined).entries()) {
        const seeds = seedsOf(index).slice(0, VARIANT_WALKS);
        while (seeds.length > 0) {
            await withTwoHosts({ ...COMMON_SETTINGS, ...env }, async (hosts) => {
                count(counts, await runWalks(hosts, seeds.splice(0, WALKS_PER_DATABASE), IS_QUICK ? QUICK_STEPS : STEPS, SET_ASIDE_VARIANT));
            });
        }
    }
    if (!process.env.QUEEN_TEST_SEED) assert.deepEqual(REQUIRED.filter((name) => !counts[`set aside: ${name}`]), []);
});
