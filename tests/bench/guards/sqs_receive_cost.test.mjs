// A receive and its delete cost the statements of a native pop and ack.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { consume, countBetweenLooks, loadCost, LOOK_MS, MESSAGES, timesAtMost, useCountedHosts } from '../../lib/everyday.mjs';
import { SQS_LOOKUP } from '../../lib/internals/sqs_queues.mjs';
import { QUEUE_MODE } from '../../lib/queen.mjs';
import { Sqs } from '../../lib/sqs.mjs';
import { bodies, SqsQueue } from '../../lib/sqs_queue.mjs';

const c = useCountedHosts(1, 1, { QUEEN_SQS: 'true' });
const create = () => SqsQueue.create(new Sqs(c.queen));

/* Polls and deletes until the test ends. Returns a function that counts the messages. */
function receiveAndDelete(t, q, MaxNumberOfMessages) {
    const leaving = new AbortController();
    let done = 0;
    const loop = (async () => {
        for (;;) {
            const messages = await q.poll({ MaxNumberOfMessages }, { signal: leaving.signal });
            if (messages.length > 0) await q.deleteAll(messages);
            done += messages.length;
        }
    })().catch((error) => leaving.signal.aborted || Promise.reject(error));
    t.after(() => {
        leaving.abort();
        return loop;
    });
    return () => done;
}

for (const size of [1, 10]) {
    test(`a poll for ${size} and its delete run the statements of a native pop and ack`, async (t) => {
        const consumers = [(q) => consume(t, q.name, [{ queen: c.queen, parameters: { consumerGroup: QUEUE_MODE, batch: size, partitions: size, batchRetries: true } }]),
            (q) => receiveAndDelete(t, q, size)];
        const costs = [];
        for (const start of consumers) {
            const q = await create(), done = start(q);
            await c.quiet();
            const { statements, seconds } = await loadCost(c, { push: (n) => q.push('Default', `m${n}`), done });
            const { looks = 0, [SQS_LOOKUP]: lookUps = 0, ...rest } = statements;
            assert.ok(looks <= timesAtMost(seconds, LOOK_MS) && lookUps <= timesAtMost(seconds, 1000), JSON.stringify(statements));
            costs.push(rest);
        }
        assert.deepEqual(costs, Array(2).fill({ pushes: MESSAGES, acks: MESSAGES }));
    });
}

test('ten waiting messages cost one claim and one ack', async () => {
    const q = await create(), ten = [...'abcdefghij'];
    await q.send('first');
    await q.deleteAll(await q.receive());
    const { statements } = await countBetweenLooks(c, async () => {
        await q.send(...ten);
        const messages = await q.receive();
        assert.deepEqual(bodies(messages), ten);
        await q.deleteAll(messages);
    });
    assert.deepEqual([statements.searches, statements.claims, statements.acks], [1, undefined, 1], JSON.stringify(statements));
});

test('a poll that joins a waiting one asks PostgreSQL neither for a message nor for its queue', async (t) => {
    const q = await create();
    receiveAndDelete(t, q, 10);
    await c.quiet();
    const { statements: { looks = 0, ...rest }, seconds } = await countBetweenLooks(c, async () => {
        for (let i = 0; i < 2; i++) await q.receive({ WaitTimeSeconds: 1 }); // the second one finds an old entry in the cache
    });
    assert.ok(looks <= timesAtMost(seconds, 20000), `${looks} looks`); // the first poll may be renewed
    assert.deepEqual(rest, {});
});
