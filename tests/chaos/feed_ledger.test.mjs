// Readers on two hosts see one feed, while keepers and workers are killed and the database crashes.
// One host is behind a transaction pooler. QUEEN_LEDGER_SEED (1) varies the writes and the order of the faults.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { feedEntries, pushTogether } from '../lib/feed.mjs';
import { signal, startInstance } from '../lib/instance.mjs';
import { slowCommits } from '../lib/internals/late_commits.mjs';
import { startPooledHost } from '../lib/pooled_host.mjs';
import { Queen, sleep, until } from '../lib/queen.mjs';
import { random } from '../lib/random.mjs';
import { sized } from '../lib/soak.mjs';

const SEED = Number(process.env.QUEEN_LEDGER_SEED ?? 1);
const ROUNDS = sized(1, 2);
const WRITES = sized(40, 300); // before each fault

let hosts, pooled;

before(async () => {
    const direct = new Queen(await startInstance({ workers: sized(2, 4), defaultPause: true }));
    hosts = [direct];
    await slowCommits(direct.instance, 'late');
    pooled = await startPooledHost(direct.instance, 'transaction', {}, sized(1, 4));
    hosts.push(pooled.queen);
});

after(async () => {
    await pooled?.stop();
    hosts?.[0].close();
    await hosts?.[0].instance.stop();
});

const ledger = { clock: 0, writes: [], answered: 0, isOver: false };
const pause = () => sleep(20); // only spares the cores while a host is away

/* `started` and `answered` are ticks of one counter. A spooled or failed write has no `answered`. */
async function send(host, places, isTransaction) {
    const number = ledger.writes.length;
    const items = places.map((place, n) => ({ ...place, transactionId: `${number}.${n}`, payload: number }));
    const write = { number, items, started: ledger.clock++ };
    ledger.writes.push(write);
    const answer = await (isTransaction ? pushTogether(host, items) : host.pushItems(items)).catch(() => null);
    if (answer?.status < 300 && (isTransaction ? answer.json.success : answer.json[0].status === 'queued')) {
        write.answered = ledger.clock++;
        ledger.answered++;
    } else await pause();
}

async function produce(dice) {
    while (!ledger.isOver) {
        const isTransaction = dice.chance(0.5);
        const places = Array.from({ length: isTransaction ? 2 + dice.below(3) : 1 }, () => ({ queue: dice.pick(['a', 'b']), partition: `p${dice.below(3)}` }));
        await send(dice.pick(hosts), places, isTransaction);
    }
}

/* Resolves to its pages, each with the tick at which it was asked for. */
async function follow(dice) {
    const pages = [];
    while (!ledger.isOver) {
        const asked = ledger.clock++;
        const body = { from: pages.at(-1)?.next ?? 'earliest', maxRecords: 1 + dice.below(60), maxWaitMs: dice.pick([0, 200]) };
        const answer = await dice.pick(hosts).post('/api/v1/feed', body).catch(() => null);
        if (answer?.status === 200) pages.push({ asked, ...answer.json });
        else await pause();
    }
    return pages;
}

async function moreWrites() {
    const goal = ledger.answered + WRITES;
    await until(() => ledger.answered >= goal, 'more writes are answered', 120000);
}

const kill = (kind, host) => signal(host.instance.pids()[kind], 'SIGKILL');
const FAULTS = [
    () => hosts.forEach((host) => kill('keeper', host)),
    () => kill('worker', hosts[0]),
    () => kill('worker', hosts[1]),
    () => signal(hosts[0].instance.pids().postmaster, 'SIGQUIT'),
];

function checkOrder(entries) {
    const nextOffsets = new Map();
    let latestStart = -1;
    entries.forEach((entry, index) => {
        const earlier = entries[index - 1] ?? { position: 0, ts: '' };
        assert.ok(entry.position === earlier.position ? entry.ts === earlier.ts : entry.position > earlier.position && entry.ts > earlier.ts);
        assert.equal(entry.offset, nextOffsets.get(entry.partitionId) ?? 0, 'a partition has all its messages, in order');
        nextOffsets.set(entry.partitionId, entry.offset + 1);
        const write = ledger.writes[entry.payload];
        assert.ok(!(write.answered < latestStart), `write ${write.number} follows one that started after its answer`);
        latestStart = Math.max(latestStart, write.started);
    });
}

/* Also notes each write's position. */
function checkWrites(entries) {
    const byWrite = Map.groupBy(entries, (entry) => entry.payload);
    for (const write of ledger.writes) {
        const found = byWrite.get(write.number) ?? [];
        if (found.length === 0 && write.answered === undefined) continue;
        assert.deepEqual(found.map((entry) => entry.transactionId).sort(), write.items.map((item) => item.transactionId));
        write.position = found[0].position;
        assert.equal(found.at(-1).position, write.position, `write ${write.number} has one position`);
    }
}

function checkPages(pages, entries) {
    assert.deepEqual(pages.flatMap((page) => page.entries), entries.filter((entry) => entry.position < pages.at(-1).next));
    for (const page of pages) {
        const following = entries.find((entry) => entry.position >= page.next);
        assert.ok(!following || following.ts > page.resolvedTs, `an entry follows the resolved time ${page.resolvedTs}`);
        const missed = page.caughtUp && ledger.writes.find((write) => write.answered < page.asked && write.position >= page.next);
        assert.ok(!missed, `a page has caught up without write ${missed?.number}`);
    }
}

it(`every reader sees the same feed, from seed ${SEED}`, async (t) => {
    const producers = [1, 2, 3, 4].map((n) => produce(random(SEED * 10 + n)));
    let followers = [];
    try {
        await moreWrites();
        followers = [5, 6, 7].map((n) => follow(random(SEED * 10 + n)));
        for (let wave = 0; wave < ROUNDS * FAULTS.length; wave++) {
            // No later write to its partition leads the feed to this late commit.
            await Promise.all([moreWrites(), send(hosts[wave % 2], [{ queue: 'late', partition: `p${wave}` }], true)]);
            FAULTS[(SEED + wave) % FAULTS.length]();
        }
        await moreWrites();
    } finally {
        ledger.isOver = true;
        await Promise.all([...producers, ...followers]);
    }
    const readAll = (host) => until(() => feedEntries(host, {}).catch(() => null), 'the host answers', 60000);
    const entries = await readAll(hosts[0]);
    assert.deepEqual((await readAll(hosts[1])).slice(0, entries.length), entries); // the spool may still add some
    checkOrder(entries);
    checkWrites(entries);
    const readings = await Promise.all(followers);
    for (const pages of readings) checkPages(pages, entries);
    t.diagnostic(`${ledger.answered} of ${ledger.writes.length} writes were answered; ${entries.length} entries in ${readings.flat().length} pages`);
});
