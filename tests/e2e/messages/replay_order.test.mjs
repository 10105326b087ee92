// The order of a partition's replays for one group, and the warning about replays that can lose state.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { makeJobsDue } from '../../lib/internals/job_rows.mjs';
import { Batch, unique, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';

describe('replays of a partition', () => {
    const c = useQueen();
    const GROUP = { consumerGroup: 'g', subscriptionMode: 'all', batch: 1 };
    const replay = (queue, more) => c.queen.post('/api/v1/dlq/replay', { queue, ...more });

    /* Pops the message at that offset, and acks it if there is a status. */
    async function serve(queue, offset, status, parameters = {}) {
        const { json } = await c.queen.pop(queue, { ...GROUP, ...parameters });
        assert.deepEqual(json.messages.map((message) => message.offset), [offset]);
        const batch = new Batch(c.queen, json);
        if (status) await batch.ack([[json.messages[0].transactionId, status]]);
        return batch;
    }

    /* A queue whose offsets 0 to 2 are dead letters. */
    async function withLetters(options) {
        const queue = unique();
        await c.queen.configure(queue, options);
        await c.queen.push(queue, ['a', 'b', 'c'], 'p');
        for (const offset of [0, 1, 2]) await serve(queue, offset, 'dlq');
        return queue;
    }

    async function replayed(options) {
        const queue = await withLetters(options);
        assert.equal((await replay(queue, { onlyFailedGroup: true })).json.replayed, 3);
        return queue;
    }

    it('keep their order if the first fails, is given back, or its lease expires', async () => {
        const queue = await replayed({ retryDelay: 0 });
        for (const status of ['failed', 'retry', undefined]) await serve(queue, 0, status);
        await makeJobsDue(c.instance, queue, 'running');
        for (const offset of [0, 1, 2]) await serve(queue, offset, 'completed');
        await c.queen.nothing(queue, GROUP);
    });

    it('wait for the pause of the first, while newer messages go on', async () => {
        const queue = await replayed({ retryDelay: 3_600_000 });
        await serve(queue, 0, 'failed');
        await c.queen.nothing(queue, GROUP);
        assert.equal((await c.queen.popPartition(queue, 'p', GROUP)).status, 204);
        const { partitions } = (await c.queen.get(`/api/v1/resources/queues/${queue}/why`)).json;
        assert.deepEqual(partitions.map(({ state }) => state), ['retry_pause', 'retry_pause', 'retry_pause']);
        const waiting = serve(queue, 3, 'completed', { wait: true, timeout: 60_000 });
        await quiet(c.instance);
        await c.queen.push(queue, ['newer'], 'p');
        await waiting;
        await c.queen.nothing(queue, GROUP);
        await makeJobsDue(c.instance, queue, 'retrying');
        for (const offset of [0, 1, 2]) await serve(queue, offset, 'completed');
    });

    it('reach a waiting poll when the pause ends, and go on when the first is dead again', async () => {
        const queue = await replayed({ retryDelay: 1500, retryLimit: 1 });
        for (const [offset, status] of [[0, 'failed'], [0, 'failed'], [1, 'completed'], [2, 'completed']])
            await serve(queue, offset, status, { wait: true, timeout: 60_000 });
    });

    it('step aside under retryMode later, like any message', async () => {
        const queue = await replayed({ retryDelay: 3_600_000, retryMode: 'later' });
        for (const [offset, status] of [[0, 'failed'], [1, 'completed'], [2, 'completed']]) await serve(queue, offset, status);
    });

    it('get a warning if they are appended to a queue with retentionKeepLast', async () => {
        const [queue, plain] = [await withLetters({ retentionKeepLast: 1 }), await withLetters({})];
        const WARNING = /retentionKeepLast.*onlyFailedGroup/;
        const warning = async (answer) => (await answer).headers['queen-warning'] ?? '';
        const replayOne = async (from, body) => c.queen.post(`/api/v1/dlq/${(await c.queen.dlq({ queue: from })).json.messages[0].id}/replay`, body);
        assert.equal(await warning(replayOne(queue, { onlyFailedGroup: true })), '');
        assert.match(await warning(replayOne(queue, {})), WARNING);
        assert.match(await warning(replayOne(plain, { queue })), WARNING);
        assert.equal(await warning(replayOne(plain, {})), '');
    });
});
