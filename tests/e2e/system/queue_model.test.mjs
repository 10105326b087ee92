// Random walks against models of a queue and of lists of queues, on two hosts, with the fast paths on and off. lib/model/runs.mjs says how to repeat one.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { REQUIRED_CASES, REQUIRED_LIST_CASES } from '../../lib/model/coverage.mjs';
import { runListWalks } from '../../lib/model/lists/walk.mjs';
import {
    COMMON_SETTINGS, count, FIRST_SEED, IS_FULL, IS_QUICK, itMetEveryCase, seedsOf, SETTINGS, STEPS, WALKS, WALKS_PER_DATABASE, withTwoHosts,
} from '../../lib/model/runs.mjs';
import { runWalks } from '../../lib/model/walk.mjs';

const LIST_STEPS = Number(process.env.QUEEN_TEST_STEPS ?? (IS_QUICK ? 15 : 200));
const QUICK_WALKS = [2, 0, 1]; // for each of SETTINGS

// The settings of the walks over several queues. In the first, no fallback poll hides a lost wake-up. The last gets no notifications.
const LIST_SETTINGS = Object.entries({
    'without the fallback poll': { QUEEN_FALLBACK_POLL_MS: '60000' },
    'with the fallback poll': { QUEEN_FALLBACK_POLL_MS: '500' },
    'without the ready board': { QUEEN_FALLBACK_POLL_MS: '60000', QUEEN_READY_BOARD: '0' },
    'with a host behind a transaction pooler': { QUEEN_FALLBACK_POLL_MS: '500', pooler: 'transaction' },
});

describe(`the queue model, ${WALKS} walks of ${STEPS} steps from seed ${FIRST_SEED}`, () => {
    const counts = {};

    async function walk(env, seeds) {
        await withTwoHosts({ ...COMMON_SETTINGS, ...env }, async (hosts) => {
            count(counts, await runWalks(hosts, seeds, STEPS));
            if (!IS_FULL && !IS_QUICK) return;
            const counters = await Promise.all(hosts.map((host) => host.counters()));
            const used = ['ack_fused', 'ack_in_order'].map((name) => counters.some((host) => host[name] > 0));
            assert.deepEqual(used, used.map(() => env.QUEEN_ACK_FUSION === '1'), 'the paths that were taken');
            // An ack seldom leases the next message here, because both hosts have polls.
            if (env.QUEEN_ACK_FUSION !== '1') assert.ok(counters.every((host) => host.pop_piggybacks === 0));
        });
    }

    describe('agrees with the server', { concurrency: true }, () => {
        SETTINGS.forEach(([name, env], index) => it(name, { skip: IS_QUICK && QUICK_WALKS[index] === 0 && 'make soak runs it' }, async () => {
            const seeds = seedsOf(index);
            if (IS_QUICK) seeds.splice(QUICK_WALKS[index]);
            while (seeds.length > 0) await walk(env, seeds.splice(0, WALKS_PER_DATABASE));
        }));
    });

    itMetEveryCase(counts, REQUIRED_CASES);
});

describe('the queue model with consumers that seldom ack', () => {
    const CRASHES = {
        weights: { push: 10, popPartition: 60, popQueue: 20, ack: 4, endLease: 30, seek: 1 },
        steadyClock: true, // a verdict compares the times of two events, which a step could swap
    };

    it('agrees with the server about reprieves', { skip: FIRST_SEED !== 1 && 'it has fixed seeds' }, () => withTwoHosts(COMMON_SETTINGS, async (hosts) => {
        const counts = {};
        count(counts, await runWalks(hosts, [1, 3], IS_QUICK ? 190 : 380, CRASHES)); // each seed has a tenant with maxDeliveries 2
        assert.ok(counts['maxDeliveries: message reprieved'] > 0);
    }));
});

describe('the model of lists and namespaces', () => {
    const counts = {};

    (IS_QUICK ? LIST_SETTINGS.slice(0, 1) : LIST_SETTINGS).forEach(([name, env], index) => it(`agrees with the server: ${name}`, async () => {
        const seeds = seedsOf(index);
        while (seeds.length > 0) {
            await withTwoHosts({ ...COMMON_SETTINGS, ...env }, async (hosts) => {
                count(counts, await runListWalks(hosts, seeds.splice(0, WALKS_PER_DATABASE), LIST_STEPS, Number(env.QUEEN_FALLBACK_POLL_MS)));
                if (!IS_FULL || env.QUEEN_READY_BOARD === '0') return;
                const counters = await Promise.all(hosts.map((host) => host.servedCounters()));
                assert.ok(counters.some((host) => host.pop_handovers > 0), 'a push has served a poll');
            });
        }
    }));

    itMetEveryCase(counts, REQUIRED_LIST_CASES);
});
