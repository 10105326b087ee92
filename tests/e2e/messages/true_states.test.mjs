// What a message's detail, the list and a search say after skips, failures and deletions.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { jobRoutes } from '../../lib/jobs.mjs';
import { query, unique, useQueen } from '../../lib/queen.mjs';
import { search } from '../../lib/search.mjs';
import { finish } from '../ctl/program.mjs';

const group = (consumerGroup) => ({ consumerGroup, subscriptionMode: 'all', batch: 10 });

describe('the state of a message', () => {
    const c = useQueen();
    const detail = ({ partitionId, transactionId, offset }) => c.queen.get(`/api/v1/messages/${partitionId}/${transactionId}${query({ offset })}`);
    const listed = async (queue, status) => (await c.queen.get(`/api/v1/messages${query({ queue, status })}`)).json.messages.map((message) => message.transactionId);

    it('is not consumed in a group that skipped it, buried it or retries it', async () => {
        const queue = unique();
        await c.queen.push(queue, ['a']);
        await (await c.queen.take(queue, ['a'], group('completes'))).complete();
        await (await c.queen.take(queue, ['a'], group('buries'))).ack([['a', 'dlq', 'no']]);
        await (await c.queen.take(queue, ['a'], group('fails'))).ack([['a', 'failed']]);
        const { partitionId } = await c.queen.take(queue, ['a'], group('seeks'));
        await c.queen.post(`/api/v1/consumer-groups/seeks/queues/${queue}/seek`, { toEnd: true });
        const { consumerGroups, busStatus } = (await detail({ partitionId, transactionId: 'a' })).json;
        assert.deepEqual(busStatus, { consumedBy: 3, totalGroups: 4 });
        assert.deepEqual(consumerGroups.map(({ name, consumed, state }) => [name, consumed, state]),
            [['buries', false, 'dead_letter'], ['completes', true, undefined], ['fails', false, 'retrying'], ['seeks', false, 'skipped']]);
    });

    it('is skipped in the list once no group has consumed or awaits it', async () => {
        const queue = unique();
        await c.queen.push(queue, ['a', 'b']);
        const batch = await c.queen.take(queue, ['a'], { ...group('g'), batch: 1 });
        await batch.complete();
        for (const name of ['g', 'h']) await c.queen.post(`/api/v1/consumer-groups/${name}/queues/${queue}/seek`, { toEnd: true });
        assert.deepEqual([await listed(queue, 'completed'), await listed(queue, 'skipped')], [['a'], ['b']]);
        const { status, busStatus } = (await detail({ partitionId: batch.partitionId, transactionId: 'b' })).json;
        assert.deepEqual([status, busStatus], ['skipped', { consumedBy: 2, totalGroups: 2 }]);
    });

    it('is retrying on every route if its partition pauses for it, and those before it are not', async () => {
        const queue = unique(), ids = ['a', 'b', 'c'], jobs = jobRoutes(c.queen, queue);
        await c.queen.configure(queue, { leaseScope: 'message', retryDelay: 900_000 });
        await c.queen.push(queue, ids, 'p');
        const fail = async () => (await c.queen.take(queue, ids, group('g'))).ack([['b', 'failed', 'no']]);
        const shown = async () => (await jobs.list()).json.jobs.map(({ transactionId, state }) => `${transactionId} ${state}`);
        await fail();
        assert.deepEqual([await shown(), await listed(queue, 'retrying'), await listed(queue, 'pending')],
            [['b retrying', 'a ready', 'c ready'], ['b'], ['c', 'a']]);
        const { attempts, lastError, canCancel } = (await jobs.get('b')).json;
        assert.deepEqual([attempts, lastError, canCancel, (await jobs.cancel('a')).json.code], [1, 'no', true, 'job_is_ordered']);
        await jobs.run('b');
        await fail();
        assert.equal((await jobs.all('cancel', 'retrying')).json.count, 1);
        const counted = async () => Object.fromEntries(Object.entries((await jobs.list()).json.counts).filter(([, count]) => count > 0));
        assert.deepEqual([await shown(), await counted(), await listed(queue, 'cancelled')],
            [['a ready', 'c ready', 'b cancelled'], { ready: 2, cancelled: 1 }, ['b']]);
        for (const id of ['a', 'c']) await (await c.queen.take(queue, [id], group('g'))).complete();
        assert.deepEqual([await counted(), (await jobs.get('b')).json.state], [{ completed: 2, cancelled: 1 }, 'cancelled']);
    });

    it('is not ready in the list of jobs once it is set aside', async () => {
        const queue = unique(), ids = ['a', 'b', 'c'];
        await c.queen.configure(queue, { leaseScope: 'message' });
        await c.queen.pushItems(ids.map((transactionId) => ({ queue, partition: 'p', transactionId, payload: 1 })));
        const batch = await c.queen.take(queue, ids, group('g'));
        await batch.ack([['b', 'failed', 'no']]);
        assert.equal((await c.queen.post(`/api/v1/messages/${batch.partitionId}/b/dlq`, { consumerGroup: 'g' })).status, 200);
        async function shown() {
            const { jobs, counts: { ready, dead, completed } } = (await c.queen.get(`/api/v1/jobs/${queue}`)).json;
            return [jobs.map(({ transactionId, state, reason }) => `${transactionId} ${reason ?? state}`), { ready, dead, completed }];
        }
        assert.deepEqual(await shown(), [['a ready', 'c ready', 'b dead'], { ready: 2, dead: 1, completed: 0 }]);
        await c.queen.request('DELETE', `/api/v1/dlq${query({ queue })}`);
        assert.deepEqual(await shown(), [['a ready', 'c ready', 'b skipped'], { ready: 2, dead: 0, completed: 1 }]);
    });

    const stateOf = async (partitionId, transactionId) => (await detail({ partitionId, transactionId })).json.consumerGroups.map(({ consumed, state }) => state ?? consumed)[0];
    const purge = (queue) => c.queen.request('DELETE', `/api/v1/dlq${query({ queue })}`);
    const rewind = (queue) => c.queen.post(`/api/v1/consumer-groups/g/queues/${queue}/seek`, { timestamp: '2020-01-01T00:00:00Z' });
    const DROPS = { retryLimit: 0, deadLetterQueue: false, dlqAfterMaxRetries: false };

    for (const [event, options, giveUp] of [
        ['its dead letter is purged', { retryLimit: 0 }, (batch, queue) => batch.ack([['a', 'completed'], ['b', 'failed']]).then(() => purge(queue))],
        ['an ack drops it', DROPS, (batch) => batch.ack([['a', 'completed'], ['b', 'failed']])],
        ['a transaction drops it behind a dead letter', DROPS, ({ messages }) => c.queen.post('/api/v1/transaction', {
            operations: messages.map(({ transactionId, partitionId, leaseId }, i) => (
                { type: 'ack', transactionId, partitionId, leaseId, consumerGroup: 'g', status: ['completed', 'failed', 'failed'][i] })),
        })],
    ]) {
        it(`is skipped after ${event}, until the group consumes it`, async () => {
            const queue = unique(), ids = ['a', 'b', 'c'];
            await c.queen.configure(queue, options);
            await c.queen.push(queue, ids);
            const batch = await c.queen.take(queue, ids, group('g'));
            const states = () => Promise.all(ids.map((id) => stateOf(batch.partitionId, id)));
            await giveUp(batch, queue);
            assert.deepEqual(await states(), [true, 'skipped', event.includes('transaction') ? 'skipped' : false]);
            assert.equal((await search(c.queen, { queue, transactionId: 'b' })).messages[0].groups[0].state, 'skipped');
            await rewind(queue);
            await (await c.queen.take(queue, ids, group('g'))).complete();
            assert.deepEqual(await states(), [true, true, true]);
        });
    }

    it('stays consumed if its dead letter is purged after a seek has delivered it again', async () => {
        const queue = unique();
        await c.queen.push(queue, ['a']);
        await (await c.queen.take(queue, ['a'], group('g'))).ack([['a', 'dlq']]);
        await rewind(queue);
        const batch = await c.queen.take(queue, ['a'], group('g'));
        await batch.complete();
        await purge(queue);
        assert.equal(await stateOf(batch.partitionId, 'a'), true);
    });

    it('is retrying while it waits for a retry in order', async () => {
        const queue = unique(), ids = ['a', 'b', 'c'];
        await c.queen.push(queue, ids);
        const batch = await c.queen.take(queue, ids, group('g'));
        await batch.ack([['b', 'failed']]);
        assert.deepEqual([await listed(queue, 'retrying'), await listed(queue, 'pending')], [['b'], ['c', 'a']]);
        assert.equal((await detail({ partitionId: batch.partitionId, transactionId: 'b' })).json.status, 'retrying');
        const again = await c.queen.take(queue, ids, group('g'));
        assert.deepEqual([await listed(queue, 'retrying'), await listed(queue, 'processing')], [[], ['c', 'b', 'a']]);
        await again.complete();
        assert.deepEqual(await listed(queue, 'retrying'), []);
    });

    for (const [kind, options] of [['an ordered queue', {}], ['a job queue', { leaseScope: 'message' }]]) {
        for (const [event, { clears, replay }] of Object.entries({
            'a clear': { clears: true },
            'a failed replay under a new id': { replay: { onlyFailedGroup: true, keepId: false } },
            'a clear and a failed replay': { clears: true, replay: {} },
        })) {
            it(`is at its dead letter's address after ${event}, in ${kind}`, async () => {
                const queue = unique();
                async function bury() {
                    const { messages: [{ transactionId, partitionId }], leaseId } = (await c.queen.pop(queue)).json;
                    await c.queen.ack({ transactionId, partitionId, leaseId, status: 'dlq', error: 'no' });
                    return (await c.queen.dlq({ queue })).json.messages[0];
                }
                await c.queen.configure(queue, options);
                await c.queen.push(queue, ['a']);
                let letter = await bury();
                if (clears) await c.queen.request('DELETE', `/api/v1/queues/${queue}/clear`);
                if (replay) {
                    await c.queen.post(`/api/v1/dlq/${letter.id}/replay`, replay);
                    letter = await bury();
                }
                for (const offset of [letter.offset, undefined]) {
                    const { status, json } = await detail({ ...letter, offset });
                    assert.deepEqual([status, json.transactionId, json.status, json.data, json.errorMessage], [200, letter.transactionId, 'dead_letter', { t: 'a' }, 'no']);
                }
                assert.equal((await detail({ ...letter, transactionId: 'other' })).status, 404);
            });
        }
    }

    it('is found by an id with spaces around it without opening other segments', async () => {
        const queue = unique();
        await c.queen.push(queue, ['a']);
        for (const transactionId of ['b', 'c', 'd']) await c.queen.pushItems([{ queue, transactionId, payload: 'x'.repeat(3 << 20) }]);
        const [exact, padded] = [await search(c.queen, { queue, transactionId: 'a' }), await search(c.queen, { queue, transactionId: ' a ' })];
        assert.deepEqual([padded.ids, padded.steps.length], [['a'], exact.steps.length]);
    });

    it('is found by its message id, and by an id with spaces around it', async () => {
        const queue = unique();
        await c.queen.push(queue, ['a', ' b ', 'c']);
        const [{ id }] = (await c.queen.take(queue, ['a'], { batch: 1 })).messages;
        for (const [transactionId, expected] of [[id, ['a']], [` ${id.toUpperCase()}\n`, ['a']], ['\tc ', ['c']], [' b ', [' b ']], [' ', []]]) {
            assert.deepEqual((await search(c.queen, { queue, transactionId })).ids, expected, transactionId);
        }
        assert.match((await finish(c, ['search', queue, '--transaction-id', ` ${id}`, '--json'], { warns: true })).out, /"transactionId":"a"/);
    });
});
