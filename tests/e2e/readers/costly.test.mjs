// Large messages under many conditions take several turns of the keeper, and other readers go on between them.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { FilteredGroup } from '../../lib/filters.mjs';
import { until, useQueen } from '../../lib/queen.mjs';
import { copies, idsByPartition, newQueue, pushEvents } from '../../lib/readers.mjs';

const MIB = 1 << 20;
/** Sixteen conditions, of which only the last can fail. */
const costly = (last) => `${'data.pad exists and '.repeat(15)}${last}`;
const large = (bytes, fields) => ({ pad: 'x'.repeat(bytes), ...fields });

describe('costly conditions', () => {
    const c = useQueen({ workers: 1 });
    const queue = (options) => newQueue(c.queen, options);

    /** Pushes to two sources in one commit, and resolves to the number of the first one's readers that get their copy first. */
    async function servedBefore(readerCount, bytes) {
        const source = await queue(), other = await queue(), readers = [];
        while (readers.length < readerCount) readers.push(await queue({ from: source, where: costly('data.k = 1') }));
        const bystander = await queue({ from: other });
        const items = [{ queue: source, payload: large(bytes, { k: 1 }) }, { queue: other, payload: 1 }];
        const answer = await c.queen.post('/api/v1/transaction', { operations: [{ type: 'push', items }] });
        assert.equal(answer.json.success, true, answer.text);
        const [{ createdAt }] = await copies(c.queen, bystander, other);
        let count = 0;
        for (const reader of readers) {
            const received = await copies(c.queen, reader, source);
            assert.equal(received.length, 1);
            count += received[0].createdAt < createdAt;
        }
        return count;
    }

    it('let the reader of another source go on in the middle of a message', async () => {
        assert.equal(await servedBefore(1, 5 * MIB), 0);
    });

    it('delay the reader of another source by one turn, however many readers have them', async () => {
        const count = await servedBefore(8, MIB);
        assert.ok(count <= 1, `${count} readers came first`);
    });

    it('judge each message of a batch once and in order, with the verdicts of that message and reader', async () => {
        const source = await queue();
        const where = (k) => `data.k = ${k} and ${'data.pad exists and '.repeat(14)}data.last = true`;
        const readers = [await queue({ from: source, where: where(0) }), await queue({ from: source, where: where(1) })];
        const sizes = [2 * MIB, MIB / 2, MIB / 2, 2 * MIB, 1, 2 * MIB];
        await pushEvents(c.queen, source, ['A', 'B'].flatMap((partition, shift) =>
            sizes.map((bytes, n) => [`${partition}${n}`, large(bytes, { k: (n + shift) % 2, last: n !== 3 }), partition])));
        assert.deepEqual(idsByPartition(await copies(c.queen, readers[0], source)), { A: ['A0', 'A2', 'A4'], B: ['B1', 'B5'] });
        assert.deepEqual(idsByPartition(await copies(c.queen, readers[1], source)), { A: ['A1', 'A5'], B: ['B0', 'B2', 'B4'] });
        const { judged, matched } = (await c.queen.get(`/api/v1/resources/queues/${readers[0]}`)).json.routeCounts.from[0];
        assert.deepEqual([judged, matched], [12, 5]);
    });

    it('serve a filtered group', async () => {
        const where = costly("data.k = 'y'"), group = await FilteredGroup.start(c.queen, {}, { where });
        await pushEvents(c.queen, group.queue, ['n', 'y'].map((k) => [k, large(2 * MIB, { k })]));
        const [message] = await until(async () => {
            const { messages } = (await group.pop({ where })).json;
            return messages.length > 0 && messages;
        }, 'the match arrives');
        assert.equal(message.transactionId, 'y');
    });
});
