// A bulk replay and queenctl return a message to the group that failed it, under its own id.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { passHours } from '../../lib/internals/clock.mjs';
import { assertError, Batch, unique, useQueen } from '../../lib/queen.mjs';
import { finish } from '../ctl/program.mjs';

const c = useQueen({ workers: 1, env: { QUEEN_ENCRYPTION_KEY: 'ab'.repeat(32) } });
const [HOOK, BALANCE] = ['hook', 'balance'].map((consumerGroup) => ({ consumerGroup, subscriptionMode: 'all' }));

/** @type {(queue: string, more?: object) => Promise<any>} */
const replay = (queue, more) => c.queen.post('/api/v1/dlq/replay', { queue, ...more });
/** @type {(queue: string, group: string) => Promise<unknown>} */
const unsubscribe = (queue, group) => c.queen.request('DELETE', `/api/v1/consumer-groups/${group}/queues/${queue}`);
/** @type {(queue: string) => Promise<unknown>} */
const rewind = (queue) => c.queen.post(`/api/v1/consumer-groups/hook/queues/${queue}/seek`, { timestamp: '2000-01-01T00:00:00Z' });

/** A queue whose withdrawal has failed in one group, and has completed in `balance`.
 * @param {object} [options] @param {object} [failing] the parameters of the first group */
async function ledger(options = {}, failing = HOOK) {
    const queue = unique();
    await c.queen.configure(queue, options);
    await c.queen.push(queue, ['withdraw'], 'ada');
    await (await c.queen.take(queue, ['withdraw'], failing)).ack([['withdraw', 'dlq']]);
    await (await c.queen.take(queue, ['withdraw'], BALANCE)).complete();
    return queue;
}

/** @param {string} queue @param {object} [failing] */
async function assertReturnsOnce(queue, failing = HOOK) {
    await c.queen.nothing(queue, BALANCE);
    const batch = await c.queen.take(queue, ['withdraw'], failing);
    assert.deepEqual(batch.messages[0].data, { t: 'withdraw' });
    await batch.complete();
    await c.queen.nothing(queue, failing);
}

describe('a replay', { concurrency: 4 }, () => {
    for (const [way, send] of Object.entries({
        'in bulk': (queue) => replay(queue),
        'with onlyFailedGroup': (queue) => replay(queue, { onlyFailedGroup: true }),
        'by queenctl': (queue) => finish(c, ['dlq', 'replay', queue, '--group', 'hook', '--yes']),
        'by queenctl with --only-failed-group': (queue) => finish(c, ['dlq', 'replay', queue, '--only-failed-group', '--yes']),
    })) {
        it(`${way} reaches only the failed group and appends nothing, also if it is repeated`, async () => {
            const queue = await ledger({ encryptionEnabled: true });
            await send(queue);
            await send(queue);
            await assertReturnsOnce(queue);
            assert.equal((await c.queen.push(queue, ['next'], 'ada'))[0].offset, 1);
        });
    }

    it('reaches the default group', async () => {
        const queue = await ledger({}, {});
        await replay(queue);
        await assertReturnsOnce(queue, {});
    });

    it('gives a reading queue no second copy', async () => {
        const queue = unique(), reader = unique();
        await c.queen.configure(queue, {});
        await c.queen.configure(reader, { from: queue });
        await c.queen.push(queue, ['withdraw'], 'ada');
        await (await c.queen.take(queue, ['withdraw'], HOOK)).ack([['withdraw', 'dlq']]);
        await replay(queue);
        await c.queen.push(queue, ['next'], 'ada');
        for (const id of ['withdraw', 'next']) await (await c.queen.take(reader, [id], { batch: 1, wait: true, timeout: 20000 })).complete();
    });

    it('appends for all groups on request', async () => {
        for (const send of [
            (queue) => replay(queue, { onlyFailedGroup: false }),
            (queue) => finish(c, ['dlq', 'replay', queue, '--all-groups', '--yes']),
        ]) {
            const queue = await ledger();
            await send(queue);
            for (const group of [HOOK, BALANCE]) assert.match((await c.queen.pop(queue, group)).json.messages[0].transactionId, /^dlq:/);
        }
    });

    it('refuses to reach both all groups and only one', async () => {
        const queue = await ledger();
        await finish(c, ['dlq', 'replay', queue, '--all-groups', '--only-failed-group', '--yes'], { code: 2 });
        assertError(await replay(queue, { onlyFailedGroup: false, keepId: true }), 400, /keepId/);
    });

    it('is a delivery of its own while a later message with its id is leased', async () => {
        const queue = await ledger({ dedupWindowSeconds: 0 });
        await c.queen.push(queue, ['withdraw'], 'ada');
        const later = await c.queen.take(queue, ['withdraw'], HOOK);
        await replay(queue);
        await c.queen.nothing(queue, HOOK);
        await later.complete();
        await c.queen.push(queue, ['withdraw'], 'ada');
        const offsets = [];
        for (let i = 0; i < 2; i++) {
            const batch = new Batch(c.queen, (await c.queen.pop(queue, HOOK)).json);
            offsets.push(batch.messages[0].offset);
            await batch.complete();
        }
        assert.deepEqual(offsets.sort(), [0, 2]);
        await c.queen.nothing(queue, HOOK);
    });

    for (const isLeased of [false, true]) {
        it(`adds no delivery if a seek has made the message ${isLeased ? 'leased' : 'pending'} again`, async () => {
            const queue = await ledger();
            await rewind(queue);
            const leased = isLeased ? await c.queen.take(queue, ['withdraw'], HOOK) : undefined;
            await replay(queue);
            await (leased ?? await c.queen.take(queue, ['withdraw'], HOOK)).complete();
            await c.queen.nothing(queue, HOOK);
        });
    }

    it('leaves the dead letters of a removed group, and replays the others', async () => {
        const queue = await ledger(), gone = { consumerGroup: 'gone', subscriptionMode: 'all' };
        await (await c.queen.take(queue, ['withdraw'], gone)).ack([['withdraw', 'dlq']]);
        await unsubscribe(queue, 'gone');
        assertError(await replay(queue, { consumerGroup: 'gone' }), 400, /"gone" does not read the queue/);
        const { out, err } = await finish(c, ['dlq', 'replay', queue, '--yes'], { warns: true });
        assert.equal(out, 'Replayed 1, 0 remaining.\n');
        assert.match(err, /their group does not read the queue: 1/);
        await assertReturnsOnce(queue);
        assert.deepEqual((await c.queen.dlq({ queue })).json.messages.map((letter) => letter.consumerGroup), ['gone']);
        assert.equal((await replay(queue)).json.withoutGroup, 1);

        await c.queen.nothing(queue, { ...gone, subscriptionMode: 'new' });
        await replay(queue);
        await assertReturnsOnce(queue, gone);
    });
});

it('a replay needs no stored message, and relies on none that may expire', async () => {
    const HOUR = { retentionEnabled: true, retentionSeconds: 3600 };
    const [queue, rewound] = [await ledger(HOUR), await ledger(HOUR)];
    await passHours(c.instance, 0.75, false);
    await rewind(rewound);
    await replay(rewound);
    await passHours(c.instance, 0.5, false);
    await assertReturnsOnce(rewound);
    assert.deepEqual((await c.queen.get(`/api/v1/messages?queue=${queue}`)).json.messages, []);
    await replay(queue);
    await assertReturnsOnce(queue);
});
