// A dead job with a receipt is replayed under its own id, so that it does not write again.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { consumerOf, deadLetters, replayRequests } from '../../lib/dead_jobs.mjs';
import { flowKey } from '../../lib/flow_key.mjs';
import { deleteStoredJobs, expireJobReceipts } from '../../lib/internals/job_receipts.mjs';
import { jobQueue } from '../../lib/jobs.mjs';
import { useQueen } from '../../lib/queen.mjs';
import { finish } from '../ctl/program.mjs';

const c = useQueen();
const REFUSED = { id: 'a', wrote: false };
const LOCK = { concurrency: 1 };

/* The job a has written, and is dead. */
async function deadJob(fields) {
    const queue = await jobQueue(c.queen, []);
    await c.queen.pushItems([{ queue, transactionId: 'a', payload: 1, ...fields }]);
    const consumer = consumerOf(c.queen, queue);
    assert.deepEqual(await consumer.handle('dlq'), { id: 'a', wrote: true });
    return { queue, consumer };
}

async function replay(queue, route, fields) {
    const [letter] = await deadLetters(c.queen, queue);
    const { path, body } = replayRequests(letter)[route];
    const answer = await c.queen.post(path, { ...body, ...fields });
    assert.equal(answer.status, 200, answer.text);
    return answer;
}

for (const route of ['by id', 'by address', 'in bulk']) {
    describe(`a replay ${route}`, { concurrency: true }, () => {
        for (const partition of [undefined, 'named']) {
            it(`keeps the id with any option, in the partition ${partition ?? 'Default'}`, async () => {
                const { queue, consumer } = await deadJob({ partition });
                for (const fields of [{}, { onlyFailedGroup: true }, { keepId: false }]) {
                    await replay(queue, route, fields);
                    assert.deepEqual(await consumer.handle('dlq'), REFUSED);
                }
                await consumer.assertIdle();
            });
        }

        it('keeps the id after retention has deleted the message', async () => {
            const { queue, consumer } = await deadJob();
            const [letter] = await deadLetters(c.queen, queue);
            await deleteStoredJobs(c.instance, letter);
            await expireJobReceipts(c.instance, letter);
            await replay(queue, route);
            assert.deepEqual(await consumer.handle('completed'), REFUSED);
        });

        it('spares another group that has written', async () => {
            const queue = await jobQueue(c.queen, ['a']);
            const writer = consumerOf(c.queen, queue, 'writer');
            const failing = consumerOf(c.queen, queue, 'failing');
            await writer.handle('completed');
            await failing.handle('dlq', { once: false });
            await replay(queue, route);
            assert.deepEqual(await failing.handle('completed'), { id: 'a', wrote: true });
            await writer.assertIdle();
        });

        it('waits for its flow', async () => {
            const flow = await flowKey(c.queen);
            const consumer = consumerOf(c.queen, flow.queue);
            await flow.push('ab', LOCK);
            await consumer.handle('dlq');
            const holder = await flow.take('b', { consumerGroup: 'g' });
            await replay(flow.queue, route);
            await flow.is({ a: 'held', b: 'open' });
            await flow.ack(holder);
            assert.deepEqual(await consumer.handle('completed'), REFUSED);
        });
    });
}

describe('a job whose group was removed', { concurrency: true }, () => {
    const unsubscribe = (queue) => finish(c, ['unsubscribe', queue, '--group', 'g', '--yes'], { warns: true });

    /* Only the first of its dead jobs has a receipt. */
    async function queueWithoutGroup() {
        const { queue, consumer } = await deadJob();
        await c.queen.push(queue, ['b']);
        await consumer.handle('dlq', { once: false });
        await unsubscribe(queue);
        return queue;
    }

    for (const route of ['by id', 'by address']) {
        it(`is not replayed ${route}`, async () => {
            const { queue } = await deadJob();
            await unsubscribe(queue);
            const [letter] = await deadLetters(c.queen, queue);
            const { path, body } = replayRequests(letter)[route];
            const answer = await c.queen.post(path, body);
            assert.equal(answer.status, 400);
            assert.match(answer.json.error, /receipt.*"g" does not read the queue/);
        });
    }

    for (const filter of [[], ['--cause', 'declined']]) {
        it(`stays dead while queenctl replays the others ${filter.join(' ')}`, async () => {
            const queue = await queueWithoutGroup();
            const { out, err } = await finish(c, ['dlq', 'replay', queue, ...filter, '--all-groups', '--yes'], { warns: true });
            assert.equal(out, 'Replayed 1, 0 remaining.\n');
            assert.match(err, /their group does not read the queue: 1/);
            assert.deepEqual((await deadLetters(c.queen, queue)).map((letter) => letter.transactionId), ['a']);
        });
    }

    it('fills no step, and is replayed once its group is back', async () => {
        const queue = await queueWithoutGroup();
        const step = async () => (await replay(queue, 'in bulk', { limit: 1 })).json;
        assert.equal((await step()).replayed, 1);
        const { replayed, remaining } = await step();
        assert.deepEqual([replayed, remaining], [0, 0]);

        await c.queen.pop(queue, { consumerGroup: 'g', subscriptionMode: 'new' });
        await step();
        assert.deepEqual(await consumerOf(c.queen, queue).handle('completed'), REFUSED);
    });

    it('returns to another group in which it died', async () => {
        const { queue } = await deadJob();
        const other = consumerOf(c.queen, queue, 'other');
        await other.handle('dlq');
        await unsubscribe(queue);
        const { json } = await replay(queue, 'in bulk');
        assert.deepEqual([json.replayed, json.remaining], [1, 0]);
        assert.deepEqual(await other.handle('completed'), REFUSED);
    });
});

describe('a replay', { concurrency: true }, () => {
    it('by queenctl keeps the id', async () => {
        const { queue, consumer } = await deadJob();
        await finish(c, ['dlq', 'replay', queue, '--cause', 'declined', '--yes']);
        assert.deepEqual(await consumer.handle('completed'), REFUSED);
    });

    it('to its own queue keeps the id and the partition', async () => {
        const { queue, consumer } = await deadJob();
        const { json, headers } = await replay(queue, 'by id', { queue, partition: 'other' });
        assert.equal(json.replayedAs.transaction_id, 'a');
        assert.equal(json.partition, 'Default');
        assert.match(JSON.stringify(headers), /partition was ignored/);
        assert.deepEqual(await consumer.handle('completed'), REFUSED);
    });

    it('to another queue is a new job', async () => {
        const { queue } = await deadJob();
        const other = await jobQueue(c.queen, []);
        const { json } = await replay(queue, 'by id', { queue: other });
        const copy = await consumerOf(c.queen, other).handle('completed');
        assert.deepEqual(copy, { id: `dlq:${json.dlqId}`, wrote: true });
    });

    it('spares a group that has written for an earlier copy', async () => {
        const queue = await jobQueue(c.queen, ['a']);
        const writer = consumerOf(c.queen, queue, 'writer');
        const slow = consumerOf(c.queen, queue, 'slow');
        await writer.handle('dlq', { once: false });
        await replay(queue, 'by id');
        await writer.handle('completed');
        await slow.handle('dlq', { once: false });
        await slow.handle('completed', { once: false });
        await replay(queue, 'in bulk');
        await writer.assertIdle();
    });

    it('in bulk still copies the jobs without a receipt, once for all groups', async () => {
        const flow = await flowKey(c.queen);
        const consumers = ['g', 'h'].map((group) => consumerOf(c.queen, flow.queue, group));
        await c.queen.push(flow.queue, [...'abcd']);
        await flow.push('e', LOCK);
        for (const consumer of consumers) {
            for (const id of 'abcde') await consumer.handle('dlq', { once: 'bd'.includes(id) });
        }
        const { json } = await replay(flow.queue, 'in bulk');
        assert.deepEqual([json.replayed, json.remaining], [10, 0]);
        for (const consumer of consumers) {
            const runs = [];
            while (runs.length < 5) {
                const { id, wrote } = await consumer.handle('completed');
                runs.push(`${id.split(':')[0]} ${wrote}`);
            }
            assert.deepEqual(runs.sort(), ['b false', 'd false', 'dlq true', 'dlq true', 'dlq true']);
            await consumer.assertIdle();
        }
    });
});
