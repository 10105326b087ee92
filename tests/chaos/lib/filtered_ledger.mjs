// Producers and a consumer of one queue with a filtered group, and what the group must have received.
import assert from 'node:assert/strict';
import { FilteredGroup, MATCH, MISS } from '../../lib/filters.mjs';
import { until } from '../../lib/queen.mjs';

export const PARTITIONS = ['p0', 'p1', 'p2'];
const PRODUCERS = 3;

export class FilteredLedger {
    received = []; // the group's messages, in the order of their arrival
    #numbered = 0;
    #pushes = 0;

    /** @param {FilteredGroup} group */
    constructor(group, random) {
        Object.assign(this, { group, random, queen: group.queen, queue: group.queue });
    }

    static async start(queen, random) {
        return new FilteredLedger(await FilteredGroup.start(queen), random);
    }

    /** The producers push while `action` runs. */
    async whileProducing(action) {
        let producing = true;
        const produce = async () => {
            while (producing) await this.push();
        };
        await Promise.all([...Array.from({ length: PRODUCERS }, produce), action().finally(() => { producing = false; })]);
    }

    /** Each push has a match, so that no wave ends without one. */
    async push() {
        const items = Array.from({ length: 1 + this.random.below(8) }, (_, i) => ({
            queue: this.queue,
            partition: this.random.pick(PARTITIONS),
            transactionId: `e${this.#numbered++}`,
            payload: i === 0 || this.random.chance(0.6) ? MATCH : MISS,
        }));
        const answer = await this.queen.pushItems(items);
        assert.equal(answer.status, 201, answer.text);
        this.#pushes++;
    }

    /** Waits until so many more pushes are answered. */
    pushes(count) {
        const goal = this.#pushes + count;
        return until(() => this.#pushes >= goal, `${count} pushes are answered`);
    }

    /** Takes up to so many messages, and resolves to their number. */
    async consume(batch) {
        const answer = await this.group.pop({ batch, partitions: PARTITIONS.length, autoAck: true });
        assert.equal(answer.status, 200, answer.text);
        this.received.push(...answer.json.messages);
        return answer.json.messages.length;
    }

    /** The bounds of a partition, and its records from an offset on. */
    async fetch(partition, fields) {
        return (await this.group.call('POST', '/api/v1/fetch', { entries: [{ queue: this.queue, partition, ...fields }] })).entries[0];
    }

    async #storedRecords(partition) {
        const records = [];
        for (let page = { nextOffset: (await this.fetch(partition, { last: 1 })).logStartOffset, hasMore: true }; page.hasMore;) {
            page = await this.fetch(partition, { offset: page.nextOffset });
            assert.equal(page.error, undefined);
            records.push(...page.records);
        }
        return records;
    }

    /** Drains the group, and compares it with the queue. Resolves to the number of matches that the queue keeps. */
    async check() {
        const before = this.received.length;
        while (await this.consume(1000) > 0);
        assert.deepEqual(this.received.filter(({ data }) => data.k !== MATCH.k), [], 'non-matches');
        assert.equal(new Set(this.received.map(({ transactionId }) => transactionId)).size, this.received.length, 'each match comes once');
        const stored = new Map();
        for (const partition of PARTITIONS) {
            const matches = (await this.#storedRecords(partition)).filter(({ payload }) => payload.k === MATCH.k);
            for (const { transactionId } of matches) stored.set(transactionId, partition);
            const got = this.received.filter(({ transactionId }) => stored.get(transactionId) === partition);
            const text = ({ transactionId, offset }) => `${transactionId}@${offset}`;
            assert.deepEqual(got.map(text), matches.map(text), `the matches that ${partition} keeps`);
        }
        const deleted = this.received.slice(before).filter(({ transactionId }) => !stored.has(transactionId));
        assert.deepEqual(deleted.map(({ transactionId }) => transactionId), [], 'matches that came after their deletion');
        assert.equal((await this.group.depth()).pending, 0);
        return stored.size;
    }
}
