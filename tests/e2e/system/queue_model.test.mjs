// Random walks against models of a queue, a job queue and lists of queues (lib/model/), on two hosts, with the fast paths on and off.
// QUEEN_TEST_SEED is the first seed, QUEEN_TEST_WALKS the number of seeds, QUEEN_TEST_STEPS the length of a walk.
// QUEEN_TEST_SEED=n QUEEN_TEST_WALKS=1 repeats one walk, and QUEEN_TEST_HISTORY is the number of lines that a failure shows.
// QUEEN_TEST_WITHOUT=seek,clear leaves out kinds of steps, to narrow down a fault or to look past it.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { startInstance } from '../../lib/instance.mjs';
import { CLOCK_SETTINGS } from '../../lib/internals/clock.mjs';
import { floorViolations, watchFloors } from '../../lib/internals/job_floors.mjs';
import { REQUIRED_CASES, REQUIRED_JOB_CASES, REQUIRED_LIST_CASES } from '../../lib/model/coverage.mjs';
import { runJobWalks } from '../../lib/model/jobs/walk.mjs';
import { runListWalks } from '../../lib/model/lists/walk.mjs';
import { FALLBACK_POLL_MS } from '../../lib/model/options.mjs';
import { runWalks } from '../../lib/model/walk.mjs';
import { startPooledHost } from '../../lib/pooled_host.mjs';
import { Queen } from '../../lib/queen.mjs';
import { SOAK } from '../../lib/soak.mjs';

const FULL_WALKS = 12;
const FULL_STEPS = 600;
// make test walks a few seeds, and just far enough for a kill and a week to occur. Its job walks end soon after their first kill.
const IS_QUICK = !SOAK && !process.env.QUEEN_TEST_SEED && !process.env.QUEEN_TEST_WALKS;
const FIRST_SEED = Number(process.env.QUEEN_TEST_SEED ?? 1);
const WALKS = Number(process.env.QUEEN_TEST_WALKS ?? FULL_WALKS);
const STEPS = Number(process.env.QUEEN_TEST_STEPS ?? (IS_QUICK ? 400 : FULL_STEPS));
const JOB_STEPS = Number(process.env.QUEEN_TEST_STEPS ?? (IS_QUICK ? 180 : FULL_STEPS));
const LIST_STEPS = Number(process.env.QUEEN_TEST_STEPS ?? (IS_QUICK ? 15 : 200));
const QUICK_WALKS = [2, 0, 1]; // for each of SETTINGS
const WALKS_PER_DATABASE = 10;
// The first twelve seeds meet every case. Other seeds need more walks to be sure of the rare ones.
const IS_FULL = STEPS >= FULL_STEPS && WALKS >= (FIRST_SEED === 1 ? 1 : 8) * FULL_WALKS;

// Shared memory does not see the hours pass, so a waiting pop learns of an expired lease by the fallback poll.
// That is rare, and a shorter interval would keep all keepers busy.
const COMMON_SETTINGS = { ...CLOCK_SETTINGS, QUEEN_TENANCY_HEADER: 'true', QUEEN_FALLBACK_POLL_MS: String(FALLBACK_POLL_MS) };

// A seed's remainder selects its settings.
const SETTINGS = Object.entries({
    'registry and fusion on': { QUEEN_ACK_REGISTRY: '1', QUEEN_ACK_FUSION: '1' },
    'fusion off, and leases not durable at once': { QUEEN_ACK_REGISTRY: '1', QUEEN_ACK_FUSION: '0', QUEEN_CONSUME_FAST: '1' },
    'registry, fusion, ready board and dedup index off':
        { QUEEN_ACK_REGISTRY: '0', QUEEN_ACK_FUSION: '0', QUEEN_READY_BOARD: '0', QUEEN_DEDUP_CACHE: '0' },
});

// The same for the walks over several queues. In the first, no fallback poll hides a lost wake-up. The last gets no notifications.
const LIST_SETTINGS = Object.entries({
    'without the fallback poll': { QUEEN_FALLBACK_POLL_MS: '60000' },
    'with the fallback poll': { QUEEN_FALLBACK_POLL_MS: '500' },
    'without the ready board': { QUEEN_FALLBACK_POLL_MS: '60000', QUEEN_READY_BOARD: '0' },
    'with a host behind a transaction pooler': { QUEEN_FALLBACK_POLL_MS: '500', pooler: 'transaction' },
});

async function withTwoHosts({ pooler, ...env }, action) {
    const hosts = [];
    let pooled;
    try {
        const instance = await startInstance({ env });
        hosts.push(new Queen(instance));
        await watchFloors(instance);
        const QUEEN_DATABASE_URL = `host=${instance.runDir}/postgres user=queen dbname=queen`;
        if (pooler) pooled = await startPooledHost(instance, pooler, env);
        else hosts.push(new Queen(await startInstance({ workers: 1, env: { ...env, QUEEN_DATABASE_URL } })));
        await action(pooled ? [...hosts, pooled.queen] : hosts);
        assert.equal(await floorViolations(instance), '', "open rows that were due before their cursor's floor");
    } finally {
        await pooled?.stop();
        for (const host of hosts.reverse()) {
            host.close();
            await host.instance.stop();
        }
    }
}

const seedsOf = (settings) => Array.from({ length: WALKS }, (_, i) => FIRST_SEED + i).filter((seed) => seed % SETTINGS.length === settings % SETTINGS.length);

function count(counts, { failures, seen }) {
    for (const name of seen) counts[name] = (counts[name] ?? 0) + 1;
    assert.ok(failures.length === 0, failures.join('\n\n'));
}

function itMetEveryCase(counts, required) {
    it('met every kind of step and outcome', { skip: !IS_FULL && 'the run is too short' }, (test) => {
        test.diagnostic(Object.keys(counts).sort().map((name) => `${name} ${counts[name]}`).join('; '));
        assert.deepEqual(required.filter((name) => !counts[name]), []);
    });
}

describe(`the queue model, ${WALKS} walks of ${STEPS} steps from seed ${FIRST_SEED}`, () => {
    const counts = {};

    async function walk(env, seeds) {
        await withTwoHosts({ ...COMMON_SETTINGS, ...env }, async (hosts) => {
            count(counts, await runWalks(hosts, seeds, STEPS));
            if (!IS_FULL && !IS_QUICK) return;
            const counters = await Promise.all(hosts.map((host) => host.counters()));
            const used = ['ack_fused', 'ack_in_order'].map((name) => counters.some((host) => host[name] > 0));
            assert.deepEqual(used, used.map(() => env.QUEEN_ACK_FUSION === '1'), 'the paths that were taken');
            // A pop seldom rides on an ack here, because both hosts have polls.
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
