// A filtered group gets each match that its queue keeps, once, in order and with the queue's offset, while pushes race with deletions
// and the keeper is killed. QUEEN_LEDGER_SEED (1) varies the messages and the order of the faults.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { signal } from '../lib/instance.mjs';
import { expireLeases } from '../lib/internals/cursors.mjs';
import { cutMessages } from '../lib/internals/filters.mjs';
import { FILTER_PATIENCE, holding } from '../lib/internals/named_timers.mjs';
import { gateClaims } from '../lib/internals/reader_claims.mjs';
import { until, useQueen } from '../lib/queen.mjs';
import { random } from '../lib/random.mjs';
import { duringClaims, keeperOf } from '../lib/reader_faults.mjs';
import { sized } from '../lib/soak.mjs';
import { FilteredLedger, PARTITIONS } from './lib/filtered_ledger.mjs';

const SEED = Number(process.env.QUEEN_LEDGER_SEED ?? 1);
const ROUNDS = sized(2, 10);
const PUSHES = 6; // before and after each fault

const c = useQueen({ workers: 2, defaultPause: true, env: { ...holding(FILTER_PATIENCE), QUEEN_FALLBACK_POLL_MS: '200' } });
let ledger;

const act = (action, body) => ledger.group.call('POST', `/api/v1/queues/${ledger.queue}/${action}`, body);

async function erase() {
    for (const partition of PARTITIONS) assert.equal((await act('erase', { partition })).complete, true);
}

async function truncate() {
    const partition = ledger.random.pick(PARTITIONS);
    const { highWatermark } = await ledger.fetch(partition, { last: 1 });
    await act('truncate', { partition, beforeOffset: Math.max(highWatermark - ledger.random.below(4), 0), force: true });
}

/* The keeper dies with leases, which then end at once. */
async function killKeeper(meanwhile) {
    const keeper = await keeperOf(c.instance);
    await duringClaims(c.instance, { stop: () => signal([keeper], 'SIGKILL') });
    await meanwhile?.();
    await until(() => c.instance.pids().keeper.some((pid) => pid !== keeper), 'the keeper is replaced');
    await expireLeases(c.instance, ledger.queue);
}

const FAULTS = Object.entries({
    'an erase': erase,
    'a kill': killKeeper,
    'retention by age': () => cutMessages(c.instance, ledger.queue, 'age'),
    'an erase behind a dead keeper': () => killKeeper(erase),
    'a truncation': truncate,
    'retention of completed messages': () => cutMessages(c.instance, ledger.queue, 'completed'),
    'a clear': () => ledger.group.call('DELETE', `/api/v1/queues/${ledger.queue}/clear`),
});

it(`a filtered group gets every match that its queue keeps, from seed ${SEED}`, async () => {
    await gateClaims(c.instance);
    ledger = await FilteredLedger.start(c.queen, random(SEED));
    for (let wave = 0; wave < ROUNDS * FAULTS.length; wave++) {
        const [name, fault] = FAULTS[(SEED + wave) % FAULTS.length];
        await ledger.whileProducing(async () => {
            await ledger.pushes(PUSHES);
            await Promise.all([fault(), ledger.consume(1 + ledger.random.below(20))]);
            await ledger.pushes(PUSHES);
        });
        const kept = await ledger.check().catch((error) => assert.fail(`wave ${wave}, after ${name}: ${error.message}`));
        assert.ok(kept > 0, 'the wave has left matches to compare');
    }
});
