// Autopilot starts with 100 messages, and then delivers what fits in the lease at the consumer's pace.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ageLeases } from '../../lib/internals/cursors.mjs';
import { ackOf, jobIds, jobQueue } from '../../lib/jobs.mjs';
import { popList } from '../../lib/lists.mjs';
import { Batch, unique, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';

const LEASE_SECONDS = 3600;
const AUTO = { autopilot: true, consumerGroup: 'g' };
const WAIT = { wait: true, timeout: 30000 };

describe("autopilot's pace", { concurrency: 4 }, () => {
    const c = useQueen();
    async function filled(partitions, each) {
        const queue = unique();
        await c.queen.configure(queue, { leaseTime: LEASE_SECONDS, namespace: queue });
        for (let p = 0; p < partitions; p++) await c.queen.push(queue, jobIds(each, `p${p}-`), `p${p}`);
        return queue;
    }

    /* Resolves to the sizes of the batches, which are acked whole. No ack may come too late. */
    async function drain(queue, total, pop, secondsEach = 0) {
        const sizes = [];
        for (let left = total; left > 0; left -= sizes.at(-1)) {
            const { json } = await pop(queue);
            sizes.push(json.messages.length);
            if (secondsEach > 0) await ageLeases(c.instance, queue, `${secondsEach * sizes.at(-1)} s`);
            if (json.leaseId !== '') await new Batch(c.queen, json).complete();
        }
        return sizes;
    }

    const byName = (parameters) => (queue) => c.queen.pop(queue, parameters);
    /* Each pop, with its largest batch. */
    const POPS = {
        'a pop': [byName(AUTO), 1000],
        'a poll': [byName({ ...AUTO, ...WAIT }), 1000],
        'a poll without a group': [byName({ autopilot: true, ...WAIT }), 200],
        'a poll of a list': [(queue) => popList(c.queen, [`${queue}-empty`, queue], { ...AUTO, ...WAIT }), 1000],
        'a pop of a partition': [(queue) => c.queen.popPartition(queue, 'p0', AUTO), 200],
        'a poll of a namespace': [(namespace) => c.queen.popDiscover({ ...AUTO, ...WAIT, namespace }), 200],
    };
    for (const [name, [pop, most]] of Object.entries(POPS)) {
        it(`${name} gets 100 messages, and ${most} after a quick batch`, async () => {
            assert.deepEqual(await drain(await filled(1, 100 + most), 100 + most, pop), [100, most]);
        });

        it(`${name} gets batches that a slow handler can finish`, async () => {
            const sizes = await drain(await filled(1, 500), 500, pop, LEASE_SECONDS / 190);
            assert.ok(sizes[1] > 100, `${sizes}`);
        });
    }

    it('autoAck counts as quick', async () => {
        assert.deepEqual(await drain(await filled(1, 1100), 1100, byName({ ...AUTO, ...WAIT, autoAck: true })), [100, 1000]);
    });

    it('the next of an ack grows too', async () => {
        const queue = await filled(1, 1100), { json } = await c.queen.pop(queue, AUTO);
        const answer = await c.queen.post('/api/v1/ack/batch',
            { consumerGroup: 'g', acknowledgments: json.messages.map((m) => ackOf(m, 'completed')), next: { queue, autopilot: true } });
        assert.deepEqual([json.messages.length, answer.json.next.messages.length], [100, 1000]);
    });

    it("a search gives a new partition the group's pace", async () => {
        assert.deepEqual(await drain(await filled(2, 500), 1000, byName({ ...AUTO, partitions: 2 })), [100, 900]);
    });

    it('a quick partition does not raise the limit of a claim that has a new one', async () => {
        const queue = await filled(1, 100), pop = (namespace) => c.queen.popDiscover({ ...AUTO, namespace, partitions: 2 });
        await drain(queue, 100, pop);
        for (const partition of ['new', 'p0']) await c.queen.push(queue, jobIds(60), partition);
        assert.equal((await pop(queue)).json.messages.length, 100);
    });

    for (const [name, parameters] of Object.entries({ chosen: {}, set: { partitions: 10 } })) {
        it(`the limit holds for all partitions together, if their number is ${name}`, async () => {
            const sizes = await drain(await filled(10, 90), 900, byName({ ...AUTO, ...WAIT, ...parameters }), LEASE_SECONDS / 300);
            assert.ok(sizes[0] <= 100, `${sizes}`);
        });
    }

    for (const [name, pushed] of Object.entries({ 'a known partition': 'p0', 'a new partition': 'new' })) {
        it(`a waiting poll gets 100 messages of a push to ${name}`, async () => {
            const queue = await filled(1, 1);
            await drain(queue, 1, byName({ ...AUTO, ...WAIT }), LEASE_SECONDS / 100);
            const poll = c.queen.pop(queue, { ...AUTO, ...WAIT });
            await quiet(c.instance);
            await c.queen.push(queue, jobIds(300), pushed);
            assert.equal((await poll).json.messages.length, 100);
        });
    }

    it('a batch that the client sets is kept, and jobs start with one', async () => {
        assert.deepEqual(await drain(await filled(1, 600), 600, byName({ ...AUTO, ...WAIT, batch: 300 }), LEASE_SECONDS / 350), [300, 300]);
        await c.queen.take(await jobQueue(c.queen, jobIds(300)), ['j0'], AUTO);
    });
});
