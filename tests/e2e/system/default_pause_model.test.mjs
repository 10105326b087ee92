// The models of queues and jobs with the default retryDelay, whose pauses pass in real time. lib/model/runs.mjs says how to repeat a walk.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { PAUSED_BY_DEFAULT } from '../../lib/model/default_pause.mjs';
import { runJobWalks } from '../../lib/model/jobs/walk.mjs';
import { COMMON_SETTINGS, count, FIRST_SEED, IS_QUICK, SETTINGS, withTwoHosts } from '../../lib/model/runs.mjs';
import { SET_ASIDE_VARIANT } from '../../lib/model/steps_set_aside.mjs';
import { runWalks } from '../../lib/model/walk.mjs';

const STEPS = Number(process.env.QUEEN_TEST_STEPS ?? (IS_QUICK ? 120 : 300));
// A step of the clock would bring back a pause that has just ended.
const VARIANT = { hasDefaultPause: true, steadyClock: true };
const MODELS = {
    'a queue': (hosts, seeds) => runWalks(hosts, seeds, STEPS, VARIANT),
    'a queue with set-aside messages': (hosts, seeds) => runWalks(hosts, seeds, STEPS, { ...SET_ASIDE_VARIANT, ...VARIANT }),
    'a job queue with flows': (hosts, seeds) => runJobWalks(hosts, seeds, STEPS, true, true),
};
const [settingsName, settings] = SETTINGS[FIRST_SEED % SETTINGS.length];

describe(`seed ${FIRST_SEED} with the default pause, ${settingsName}`, { concurrency: true }, () => {
    for (const [name, walk] of Object.entries(MODELS)) {
        it(`the model of ${name} agrees with the server`, () => withTwoHosts({ ...COMMON_SETTINGS, ...settings }, async (hosts) => {
            const counts = {};
            count(counts, await walk(hosts, [FIRST_SEED]));
            if (FIRST_SEED === 1) assert.ok(counts[PAUSED_BY_DEFAULT] > 0, 'a nack has paused for a second');
        }));
    }
});
