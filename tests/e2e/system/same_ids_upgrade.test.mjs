// Messages that share an id, beside a host of 1.1.0, which knows neither dedupBy nor the offset of an ack.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { startInstance } from '../../lib/instance.mjs';
import { gateClaims } from '../../lib/internals/reader_claims.mjs';
import { Queen, unique } from '../../lib/queen.mjs';
import { duringClaims, suspendKeeper } from '../../lib/reader_faults.mjs';
import { caughtUp, copies, lagOf, newQueue, pushEvents } from '../../lib/readers.mjs';
import { importRelease, RUNNING_RELEASES, skipUnlessBuilt } from '../../lib/release.mjs';

const RELEASE = 'ab1ad7e3';
const skip = RUNNING_RELEASES.includes(RELEASE)
    ? skipUnlessBuilt(RELEASE, 'the test of shared ids during an upgrade')
    : 'its hosts no longer run on this schema';
const EVENTS = ['a', 'b', 'c'].map((order) => ['paid', { to: 'all' }, order]);

describe('shared ids and a host of 1.1.0', { skip }, () => {
    let current, old;
    const newReader = (host, from, options) => newQueue(host, { from, partitionBy: 'data.to', ...options });

    before(async () => {
        const release = await importRelease(RELEASE);
        const env = { QUEEN_FALLBACK_POLL_MS: '100', QUEEN_ACK_REGISTRY_MB: '8' };
        current = new Queen(await startInstance({ workers: 1, env }));
        const QUEEN_DATABASE_URL = `host=${current.instance.runDir}/postgres user=queen dbname=queen`;
        old = new Queen(await release.startInstance({ workers: 1, env: { ...env, QUEEN_BUILD_DIR: '', QUEEN_DATABASE_URL } }));
    }, { timeout: 600000 });

    after(async () => {
        for (const host of [old, current]) {
            host?.close();
            await host?.instance.stop();
        }
    });

    it('its keeper serves and counts other readers, and leaves this one to a newer keeper', async () => {
        const source = await newQueue(old), reader = await newReader(old, source, { dedupBy: 'message' });
        const later = await newReader(old, source); // a round serves the readers in this order
        const resume = await suspendKeeper(current.instance);
        try {
            await pushEvents(old, source, EVENTS);
            assert.equal((await copies(old, later, source)).length, 1);
            assert.deepEqual((await old.get(`/api/v1/resources/queues/${later}`)).json.routeCounts.from, [{ queue: source, judged: 3, matched: 3 }]);
            assert.equal(await lagOf(old, source, reader), 3);
        } finally {
            resume();
        }
        assert.equal((await copies(old, reader, source)).length, 3);
    });

    it('its configure and its queue file keep the option', async () => {
        const source = await newQueue(old), reader = await newReader(current, source, { dedupBy: 'message' });
        for (const mode of ['merge', 'replace']) {
            assert.equal((await old.configure(reader, { from: source, leaseTime: 7 }, { mode })).options.dedupBy, 'message');
        }
        const file = (await old.get(`/api/v1/export?queue=${reader}`)).json;
        file.queues[reader].options.leaseTime = 8;
        assert.deepEqual((await old.post('/api/v1/apply', file)).json.changes.map(({ name }) => name), ['leaseTime']);
        await pushEvents(old, source, EVENTS);
        assert.equal((await copies(old, reader, source)).length, 3);
    });

    it('its keeper gives up a claim during which the option was set', async () => {
        const source = await newQueue(old), reader = await newReader(current, source), later = await newReader(current, source);
        await gateClaims(current.instance);
        const resume = await suspendKeeper(current.instance);
        try {
            await duringClaims(current.instance, {
                supply: () => pushEvents(old, source, EVENTS),
                stop: () => current.configure(reader, { dedupBy: 'message' }),
            });
            await caughtUp(old, source, later);
        } finally {
            resume();
        }
        assert.equal((await copies(old, reader, source)).length, 3);
    });

    async function pop(host, queue) {
        const answer = await host.pop(queue, { batch: 10 });
        return answer.status === 200 ? answer.json.messages : [];
    }
    const item = ({ transactionId, partitionId, leaseId, offset }, status = 'completed') => ({ transactionId, partitionId, leaseId, offset, status });
    const ack = (host, items) => host.ackBatch(items);
    const transact = (host, items, ...more) => host.post('/api/v1/transaction', { operations: [...items.map((one) => ({ type: 'ack', ...one })), ...more] });
    async function withOneId(count, options) {
        const queue = await newQueue(old, { dedupWindowSeconds: 0, ...options });
        for (let n = 0; n < count; n++) await pushEvents(old, queue, [['a', n]]);
        return queue;
    }

    for (const [way, send] of [['ack', ack], ['transaction', transact]]) {
        for (const retryMode of [undefined, 'later']) {
            it(`its ${way} ignores the offsets, and still buries only the failed message, with retryMode ${retryMode}`, async () => {
                const queue = await withOneId(3, { retryLimit: 0, retryMode }), deliveries = [];
                for (const host of [current, old, current, old, old]) {
                    const batch = await pop(host, queue);
                    deliveries.push(batch.map(({ offset }) => offset).join(''));
                    if (batch.length > 0) await send(old, batch.map((message) => item(message, message.offset === 2 ? 'failed' : 'completed')));
                }
                assert.deepEqual(deliveries, ['012', '0', '1', '2', '']);
                assert.deepEqual((await old.get(`/api/v1/dlq?queue=${queue}`)).json.messages.map(({ data }) => data), [2]);
            });
        }
    }

    it('its transactions share the steps of a batch with a current host', async () => {
        const batch = await pop(old, await withOneId(4)), outcomes = [];
        for (const [host, n] of [[current, 2], [old, 0], [current, 0], [current, 1], [old, 3], [old, 3]]) {
            outcomes.push((await transact(host, [item(batch[n])], { type: 'push', queue: unique(), payload: n })).json.success);
        }
        assert.deepEqual(outcomes, [true, true, false, true, true, false]);
    });

    it('its acks complete a batch that a current host has delivered', async () => {
        const released = [];
        for (const message of await pop(current, await withOneId(3))) released.push((await ack(old, [item(message)])).json[0].leaseReleased);
        assert.deepEqual(released, [false, false, true]);
    });
});
