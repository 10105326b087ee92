// Flows lose no job and no place through failures, cancels, kills, a frozen keeper and a crash of the database.
// One of the two hosts is behind a transaction pooler. QUEEN_LEDGER_SEED (1) varies the jobs' fates and the order of the faults.
import { after, before, it } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { signal, startInstance } from '../lib/instance.mjs';
import { jobIds } from '../lib/jobs.mjs';
import { startPooledHost } from '../lib/pooled_host.mjs';
import { Queen } from '../lib/queen.mjs';
import { random } from '../lib/random.mjs';
import { sized } from '../lib/soak.mjs';
import { FlowLedger, QUEUES } from './lib/flow_ledger.mjs';

const SEED = Number(process.env.QUEEN_LEDGER_SEED ?? 1);
const RETRY_DELAY = SEED % 2 === 1 ? undefined : 100; // odd seeds have the default
const KEYS = sized(20, 100);

let direct, pooled, ledger;

before(async () => {
    direct = new Queen(await startInstance({ workers: sized(1, 4), defaultPause: true }));
    pooled = await startPooledHost(direct.instance, 'transaction', {}, sized(1, 4));
    for (const queue of QUEUES) {
        await direct.configure(queue, { profile: 'jobs', jobHistory: queue === QUEUES[0], leaseTime: 3, retryDelay: RETRY_DELAY, retryLimit: 100, maxDeliveries: 0 });
    }
});

after(async () => {
    await pooled?.stop();
    direct?.close();
    await direct?.instance.stop();
});

const running = (host, kind) => ledger.until(() => host.instance.pids()[kind][0], `a ${kind} runs`);

async function kill(...kinds) {
    for (const host of ledger.hosts) for (const kind of kinds) signal([await running(host, kind)], 'SIGKILL');
}

/* Waits until this share of the keys' jobs has ended. */
async function progress(keys, share) {
    const total = keys.flatMap(({ jobs }) => jobs).length, owed = () => ledger.owed.filter(({ key }) => keys.includes(key));
    for (let left; (left = owed().length) > (1 - share) * total;) {
        await ledger.until(() => owed().length < left, () => `one of ${left} jobs ends: ${owed().slice(0, 20).map(({ id, fate }) => `${id} ${fate}`)}`);
    }
}

/* The other host's keeper must do the work. */
async function freezeKeeper(host, keys) {
    const keeper = await running(host, 'keeper');
    signal([keeper], 'SIGSTOP');
    await progress(keys, 0.7).finally(() => signal([keeper], 'SIGCONT'));
}

const FAULTS = [
    () => kill('worker', 'flusher'),
    () => kill('keeper'),
    (keys) => freezeKeeper(direct, keys),
    (keys) => freezeKeeper(pooled.queen, keys),
    async () => signal([await running(direct, 'postmaster')], 'SIGQUIT'),
];

async function untilKeyShows(name, expected) {
    let shown;
    await ledger.until(async () => {
        const { held, open, jobs } = await ledger.call('GET', `/flows/${name}?state=failed&limit=100`);
        shown = { held, open, failed: jobs.map(({ transactionId }) => transactionId).sort() };
        return isDeepStrictEqual(shown, expected);
    }, () => `${name} shows ${JSON.stringify(expected)} instead of ${JSON.stringify(shown)}`);
}

it(`flows keep every job and place of ${KEYS} keys, from seed ${SEED}`, async (t) => {
    ledger = new FlowLedger([direct, pooled.queen], random(SEED), KEYS);
    const waves = sized(1, 2) * FAULTS.length;
    ledger.startConsumers(3);
    try {
        for (let wave = 0; wave < waves; wave++) {
            const keys = ledger.keys.filter((_, i) => i % waves === wave);
            ledger.startProducers(keys);
            await progress(keys, 0.1);
            await FAULTS[(SEED + wave) % FAULTS.length](keys);
            await progress(keys, 0.4);
        }
        await progress(ledger.keys, 1);
        for (const key of ledger.keys) await untilKeyShows(key.name, FlowLedger.remainsOf(key));
    } finally {
        await ledger.stop();
    }
    for (const queue of QUEUES) await direct.nothing(queue);
    t.diagnostic(`${ledger.ended.size} of ${ledger.jobs.size} jobs ended, and failures block the rest; ${ledger.repeats} requests were repeated`);

    // Each key still has all of its places, and no more.
    const limited = ledger.keys.filter(({ concurrency }) => concurrency);
    await ledger.call('POST', '/push', { items: limited.flatMap(({ name, concurrency }) => jobIds(concurrency + 1, `${name}-probe-`)
        .map((transactionId) => ({ queue: QUEUES[0], transactionId, payload: 1, flow: { key: name, concurrency } }))) });
    for (const key of limited) {
        const { held, failed } = FlowLedger.remainsOf(key);
        await untilKeyShows(key.name, { held: held + 1, open: key.concurrency, failed });
    }
});
