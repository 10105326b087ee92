// Producers of numbered events, and what each reading queue must hold of them.
import assert from 'node:assert/strict';
import { sleep, until } from '../../lib/queen.mjs';
import { caughtUp, drain } from '../../lib/readers.mjs';

export const SOURCES = ['orders', 'returns'];
const PARTITIONS = 4;
const CUSTOMERS = 7;

const isLarge = ({ total }) => total >= 50;
const samePartition = ({ partition }) => partition;

/* Each follows the queues that it reads. Without a dedup window, a second copy would show. */
export const READERS = {
    large: {
        options: { from: SOURCES, where: 'data.total >= 50', dedupWindowSeconds: 0 },
        matches: isLarge,
        partitionOf: samePartition,
    },
    customers: {
        options: { from: SOURCES, partitionBy: 'data.customer', dedupWindowSeconds: 0 },
        matches: () => true,
        partitionOf: ({ customer, partition }) => customer ?? partition,
    },
    jobs: {
        options: { from: ['orders'], where: 'data.total < 30', profile: 'jobs', dedupWindowSeconds: 0 },
        matches: ({ source, total }) => source === 'orders' && total < 30,
        partitionOf: () => 'Default',
    },
    chained: {
        options: { from: ['large'], where: 'data.total < 80', dedupWindowSeconds: 0 },
        matches: (event) => isLarge(event) && event.total < 80,
        partitionOf: samePartition,
    },
    deduplicated: {
        options: { from: SOURCES },
        matches: () => true,
        partitionOf: samePartition,
    },
};

/* The ids of events, by their source, their partition there, and the partition that they are in. */
function idsByPath(events, partitionOf) {
    const ids = {};
    for (const event of events) (ids[`${event.source}/${event.partition} to ${partitionOf(event)}`] ??= []).push(event.id);
    return ids;
}

export class ReaderLedger {
    acknowledged = []; // ids
    repeats = 0;
    #stored = []; // the events of the sources, in the order of each partition
    #numbered = 0;
    #pushes = 0;

    constructor(hosts, random) {
        this.hosts = hosts;
        this.random = random;
    }

    async configure() {
        for (const source of SOURCES) await this.hosts[0].configure(source);
        for (const [reader, { options }] of Object.entries(READERS)) await this.hosts.at(-1).configure(reader, options);
    }

    /* Each host has a producer for each source while `action` runs. */
    async whileProducing(action) {
        let producing = true;
        const produce = async (host, source) => {
            while (producing) {
                await this.#push(host, Array.from({ length: 1 + this.random.below(8) }, () => this.#newEvent(source)));
                await sleep(20); // a producer's pace
            }
        };
        const producers = this.hosts.flatMap((host) => SOURCES.map((source) => produce(host, source)));
        await Promise.all([...producers, action().finally(() => { producing = false; })]);
    }

    /* Waits until so many more pushes are acknowledged. */
    pushes(count) {
        const goal = this.#pushes + count;
        return until(() => this.#pushes >= goal, `${count} pushes are acknowledged`);
    }

    #newEvent(source) {
        const { below, chance } = this.random;
        const customer = chance(0.9) ? `c${below(CUSTOMERS)}` : undefined;
        return { id: `e${this.#numbered++}`, source, partition: `p${below(PARTITIONS)}`, total: below(100), customer };
    }

    async #push(host, events) {
        const items = events.map((event) => ({ queue: event.source, partition: event.partition, transactionId: event.id, payload: event }));
        await until(async () => {
            const answer = await host.pushItems(items);
            assert.ok([201, 429, 503].includes(answer.status), `${answer.status} ${answer.text}`);
            const accepted = answer.status === 201 && answer.json.every(({ status }) => ['queued', 'duplicate', 'buffered'].includes(status));
            if (!accepted) this.repeats++;
            return accepted;
        }, 'a push is acknowledged', 60000);
        this.acknowledged.push(...events.map(({ id }) => id));
        this.#pushes++;
    }

    async caughtUp() {
        for (const [reader, { options }] of Object.entries(READERS)) {
            for (const source of options.from) await caughtUp(this.hosts[0], source, reader);
        }
    }

    /* Producers share partitions, and a push may pass through a spool. So only the source knows its order. */
    async #readSources() {
        await until(async () => {
            for (const source of SOURCES) this.#stored.push(...(await drain(this.hosts[0], source)).map(({ data }) => data));
            return this.#stored.length >= this.acknowledged.length;
        }, 'the sources hold all acknowledged events', 60000);
        assert.deepEqual(this.#stored.map(({ id }) => id).sort(), [...this.acknowledged].sort());
    }

    /* Call it once, at the end. Resolves to the number of copies. */
    async check() {
        await this.#readSources();
        await this.caughtUp();
        let count = 0;
        for (const [reader, { matches, partitionOf }] of Object.entries(READERS)) {
            const copies = (await drain(this.hosts[0], reader)).map(({ data, partition }) => ({ ...data, arrivedIn: partition }));
            const found = idsByPath(copies, ({ arrivedIn }) => arrivedIn);
            const expected = idsByPath(this.#stored.filter(matches), partitionOf);
            for (const path of Object.keys({ ...found, ...expected })) {
                assert.deepEqual({ reader, path, ids: found[path] }, { reader, path, ids: expected[path] });
            }
            assert.ok(copies.length > 0, `${reader} has copies`);
            count += copies.length;
        }
        return count;
    }
}
