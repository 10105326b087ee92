// Random first pops, seeks, labels and deletions on two hosts, compared with a model of where each group starts.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { REQUIRED_SUBSCRIPTION_CASES } from '../../lib/model/coverage.mjs';
import { COMMON_SETTINGS, FIRST_SEED, withTwoHosts } from '../../lib/model/runs.mjs';
import { runSubscriptionWalk } from '../../lib/model/subscriptions/walk.mjs';
import { sized } from '../../lib/soak.mjs';

const WALKS = sized(1, 3);
const STEPS = 500;

it('agrees with the server about where groups start', () => withTwoHosts(COMMON_SETTINGS, async (hosts) => {
    const seen = [];
    for (let i = 0; i < WALKS; i++) seen.push(...await runSubscriptionWalk(hosts, FIRST_SEED + i, STEPS));
    if (FIRST_SEED === 1) assert.deepEqual(REQUIRED_SUBSCRIPTION_CASES.filter((name) => !seen.includes(name)), []);
}));
