// Random first pops, seeks, labels and deletions on two hosts, compared with a model of where each group starts.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { FILTER_PATIENCE, holding } from '../../lib/internals/named_timers.mjs';
import { REQUIRED_FILTERED_SUBSCRIPTION_CASES, REQUIRED_SUBSCRIPTION_CASES } from '../../lib/model/coverage.mjs';
import { COMMON_SETTINGS, FIRST_SEED, withTwoHosts } from '../../lib/model/runs.mjs';
import { runSubscriptionWalk } from '../../lib/model/subscriptions/walk.mjs';
import { sized } from '../../lib/soak.mjs';

const WALKS = sized(1, 3);
const STEPS = 500;

const walk = (required, isFiltered) => withTwoHosts({ ...COMMON_SETTINGS, ...holding(FILTER_PATIENCE) }, async (hosts) => {
    const seen = [];
    for (let i = 0; i < WALKS; i++) seen.push(...await runSubscriptionWalk(hosts, FIRST_SEED + i, STEPS, isFiltered));
    if (FIRST_SEED === 1) assert.deepEqual(required.filter((name) => !seen.includes(name)), []);
});

it('agrees with the server about where groups start', () => walk(REQUIRED_SUBSCRIPTION_CASES, false));
it('agrees with the server about where filtered groups start', () => walk(REQUIRED_FILTERED_SUBSCRIPTION_CASES, true));
