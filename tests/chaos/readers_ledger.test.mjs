// Reading queues get each match once and in order, while keepers are killed and frozen and the database crashes.
// One of the two hosts is behind a transaction pooler and shares its connections. QUEEN_LEDGER_SEED (1) varies the events and the order of the faults.
import { after, before, it } from 'node:test';
import { signal, startInstance } from '../lib/instance.mjs';
import { expireLeases } from '../lib/internals/cursors.mjs';
import { gateClaims } from '../lib/internals/reader_claims.mjs';
import { startPooledHost } from '../lib/pooled_host.mjs';
import { Queen, until } from '../lib/queen.mjs';
import { random } from '../lib/random.mjs';
import { duringClaims, keeperOf, suspendKeeper } from '../lib/reader_faults.mjs';
import { sized } from '../lib/soak.mjs';
import { ReaderLedger } from './lib/reader_ledger.mjs';

const SEED = Number(process.env.QUEEN_LEDGER_SEED ?? 1);
const ROUNDS = sized(1, 2);
const PUSHES = sized(12, 150); // before and after each fault
const env = { QUEEN_FALLBACK_POLL_MS: '200' };

let direct, pooled, ledger;

before(async () => {
    direct = new Queen(await startInstance({ workers: sized(1, 4), defaultPause: true, env }));
    await gateClaims(direct.instance);
    pooled = await startPooledHost(direct.instance, 'transaction', { ...env, QUEEN_SHARE_CONNECTIONS: 'true' }, sized(1, 4));
});

after(async () => {
    await pooled?.stop();
    direct?.close();
    await direct?.instance.stop();
});

/* The statement fails while the database recovers. */
const endLeases = () => until(() => expireLeases(direct.instance).then(() => true, () => false), 'the leases are ended', 60000);

/* The leases that the fault has left behind end at once. */
const underLoad = (fault) => ledger.whileProducing(async () => {
    await ledger.pushes(PUSHES);
    await fault();
    await endLeases();
    await ledger.pushes(PUSHES);
});

const duringBothClaims = (stop) => duringClaims(direct.instance, { keepers: 2, stop });

async function killKeepers() {
    for (const { instance } of ledger.hosts) signal([await keeperOf(instance)], 'SIGKILL');
}

/* The other host's keeper copies everything. The frozen one then goes on with a claim whose leases have ended. */
async function freezeKeeper({ instance }) {
    let resume;
    try {
        await underLoad(async () => { resume = await duringBothClaims(() => suspendKeeper(instance)); });
        await ledger.caughtUp();
    } finally {
        resume?.();
    }
}

async function crashDatabase() {
    const [crashed] = direct.instance.pids().postmaster;
    signal([crashed], 'SIGQUIT');
    await until(() => direct.instance.pids().postmaster.some((pid) => pid !== crashed), 'PostgreSQL starts again', 60000);
}

const FAULTS = [
    () => underLoad(killKeepers),
    () => freezeKeeper(direct),
    () => underLoad(() => duringBothClaims(killKeepers)),
    () => freezeKeeper(pooled.queen),
    () => underLoad(crashDatabase),
];

it(`reading queues get each match once and in order, from seed ${SEED}`, async (t) => {
    ledger = new ReaderLedger([direct, pooled.queen], random(SEED));
    await ledger.configure();
    for (let wave = 0; wave < ROUNDS * FAULTS.length; wave++) await FAULTS[(SEED + wave) % FAULTS.length]();

    // Each keeper in turn copies alone, so neither still has a late commit to make.
    for (const { instance } of ledger.hosts) {
        const resume = await suspendKeeper(instance);
        await underLoad(async () => {}).then(() => ledger.caughtUp()).finally(resume);
    }
    const copies = await ledger.check();
    t.diagnostic(`${ledger.acknowledged.length} events have ${copies} copies; ${ledger.repeats} pushes were repeated`);
});
