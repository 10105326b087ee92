// The sizes, settings and hosts of the model tests.
// QUEEN_TEST_SEED is the first seed, QUEEN_TEST_WALKS the number of seeds, QUEEN_TEST_STEPS the length of a walk.
// QUEEN_TEST_SEED=n QUEEN_TEST_WALKS=1 repeats one walk, and QUEEN_TEST_HISTORY is the number of lines that a failure shows.
// QUEEN_TEST_WITHOUT=seek,clear leaves out kinds of steps, to narrow down a fault or to look past it.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { startInstance } from '../instance.mjs';
import { CLOCK_SETTINGS } from '../internals/clock.mjs';
import { floorViolations, watchFloors } from '../internals/job_floors.mjs';
import { skipTurns } from '../internals/suspects.mjs';
import { startPooledHost } from '../pooled_host.mjs';
import { Queen } from '../queen.mjs';
import { sized, SOAK } from '../soak.mjs';
import { FALLBACK_POLL_MS } from './options.mjs';

const FULL_WALKS = 12;
export const FULL_STEPS = 600;
// The quick form walks a few seeds, and just far enough for a kill and a week to occur.
export const IS_QUICK = !SOAK && !process.env.QUEEN_TEST_SEED && !process.env.QUEEN_TEST_WALKS;
export const FIRST_SEED = Number(process.env.QUEEN_TEST_SEED ?? 1);
export const WALKS = Number(process.env.QUEEN_TEST_WALKS ?? FULL_WALKS);
export const STEPS = Number(process.env.QUEEN_TEST_STEPS ?? (IS_QUICK ? 400 : FULL_STEPS));
export const WALKS_PER_DATABASE = 10;
// A variant of the queue model adds few cases, so it takes only this many of the seeds of each of the settings.
export const VARIANT_WALKS = process.env.QUEEN_TEST_WALKS ? Infinity : 2;
// The first twelve seeds meet every case, or nearly so for jobs. Other seeds need more walks to be sure of the rare ones.
export const IS_FULL = STEPS >= FULL_STEPS && WALKS >= (FIRST_SEED === 1 ? 1 : 8) * FULL_WALKS;

// Shared memory does not see the hours pass, so a waiting pop learns of an expired lease by the fallback poll.
// That is rare, and a shorter interval would keep all keepers busy.
export const COMMON_SETTINGS = { ...CLOCK_SETTINGS, QUEEN_TENANCY_HEADER: 'true', QUEEN_FALLBACK_POLL_MS: String(FALLBACK_POLL_MS) };

// A seed's remainder selects its settings.
export const SETTINGS = Object.entries({
    'registry and fusion on': { QUEEN_ACK_REGISTRY: '1', QUEEN_ACK_FUSION: '1' },
    'fusion off, and leases not durable at once': { QUEEN_ACK_REGISTRY: '1', QUEEN_ACK_FUSION: '0', QUEEN_CONSUME_FAST: '1' },
    'registry, fusion, ready board and dedup index off':
        { QUEEN_ACK_REGISTRY: '0', QUEEN_ACK_FUSION: '0', QUEEN_READY_BOARD: '0', QUEEN_DEDUP_CACHE: '0' },
});

export async function withTwoHosts({ pooler, ...env }, action) {
    const hosts = [];
    let pooled;
    try {
        const instance = await startInstance({ workers: sized(2, 4), defaultPause: true, env });
        hosts.push(new Queen(instance));
        await watchFloors(instance);
        await skipTurns(instance);
        const QUEEN_DATABASE_URL = `host=${instance.runDir}/postgres user=queen dbname=queen`;
        if (pooler) pooled = await startPooledHost(instance, pooler, env, sized(1, 4));
        else hosts.push(new Queen(await startInstance({ workers: sized(1, 4), defaultPause: true, env: { ...env, QUEEN_DATABASE_URL } })));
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

export const seedsOf = (settings) => Array.from({ length: WALKS }, (_, i) => FIRST_SEED + i).filter((seed) => seed % SETTINGS.length === settings % SETTINGS.length);

export function count(counts, { failures, seen }) {
    for (const name of seen) counts[name] = (counts[name] ?? 0) + 1;
    assert.ok(failures.length === 0, failures.join('\n\n'));
}

export function itMetEveryCase(counts, required) {
    it('met every kind of step and outcome', { skip: !IS_FULL && 'the run is too short' }, (test) => {
        test.diagnostic(Object.keys(counts).sort().map((name) => `${name} ${counts[name]}`).join('; '));
        assert.deepEqual(required.filter((name) => !counts[name]), []);
    });
}
