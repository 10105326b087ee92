// A condition that is misspelled or misplaced is obeyed or refused, and never lost.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { deadLetters } from '../../lib/dead_letters.mjs';
import { unique, useQueen, ZERO_UUID } from '../../lib/queen.mjs';

const WHERE = 'data.kind = 1';

function assertRefused(answer, name) {
    assert.equal(answer.status, 400, answer.text);
    assert.match(answer.text, new RegExp(`${name} .*nothing was changed`));
}

function assertServed(answer, warning) {
    assert.ok(answer.status < 300 && answer.json?.success !== false, answer.text);
    assert.match(answer.headers['queen-warning'] ?? '', warning);
}

describe('a stray condition', () => {
    const c = useQueen();
    const post = (path, body) => c.queen.post(path.startsWith('/') ? path : `/api/v1/${path}`, body);
    const stored = async (queue) => (await c.queen.get(`/api/v1/messages?queue=${queue}`)).json.messages.length;

    describe('expectedOffset', () => {
        const forms = {
            'in snake case': (items, n) => post('push', { items: [{ ...items[0], expected_offset: n }, ...items.slice(1)] }),
            'beside items': (items, n) => post('push', { items, expectedOffset: n }),
            'in the query': (items, n) => post(`push?Expected%2DOffset=${n}`, { items }),
            'on a push operation': (items, n) => post('transaction', { operations: [{ type: 'push', items, expectedOffset: n }] }),
            'beside operations': (items, n) => post('transaction', { operations: items.map((item) => ({ type: 'push', ...item })), expected_offset: n }),
            'in the query of a transaction': (items, n) => post(`transaction?expectedOffset=${n}`, { operations: [{ type: 'push', items }] }),
        };
        for (const [form, send] of Object.entries(forms)) {
            it(`is obeyed ${form}`, async () => {
                const queue = unique(), item = { queue, partition: 'p', payload: 1 };
                assertServed(await send([item], 0), /was obeyed/);
                assertServed(await send([item, item], 1), /was obeyed/);
                assert.match((await send([item], 1)).text, /expectedOffset is 1, but the item would get 3/);
                for (const any of [-1, '', 'any']) assertServed(await send([item], any), /ignored/);
                assert.equal(await stored(queue), 6);
            });
        }

        it('is refused where its meaning is not plain, unless it repeats an item', async () => {
            const queue = unique(), item = { queue, partition: 'p', payload: 1 };
            for (const send of Object.values(forms).slice(1)) {
                assertRefused(await send([item, { ...item, partition: 'q' }], 0), 'ffset');
                assertRefused(await send([{ ...item, expectedOffset: 0 }], 5), 'ffset');
            }
            assertRefused(await post('push', { items: [{ ...item, expected_offset: 0, 'expected-offset': 1 }] }), 'expected-offset');
            assertServed(await post('push', { items: [], expectedOffset: 4 }), /ignored/);
            assert.equal(await stored(queue), 0);
            const items = ['p', 'q'].map((partition) => ({ ...item, partition, expectedOffset: 0, expected_offset: '0' }));
            assertServed(await post('push?expectedOffset=0', { items, expectedOffset: 0 }), /ignored/);
        });

        it('takes an item without a partition for one of Default', async () => {
            const item = { queue: unique(), payload: 1 };
            assertServed(await post('push', { items: [item, { ...item, partition: 'Default' }], expectedOffset: 0 }), /was obeyed/);
        });

        it('covers only its own item or operation', async () => {
            const queue = unique(), item = (partition, more) => ({ queue, partition, payload: 1, ...more });
            await c.queen.push(queue, ['a'], 'q');
            assertServed(await post('push', { items: [item('p', { expected_offset: 0 }), item('q'), item('r', { expected_offset: 0 })] }), /obeyed/);
            const operations = [{ type: 'push', items: [item('p')], expectedOffset: 1 }, { type: 'push', items: [item('q')] }];
            assertServed(await post('transaction', { operations }), /obeyed/);
        });

        it('is refused by the other routes that store messages', async () => {
            const queue = unique(), expectedOffset = 3;
            const timer = { op: 'schedule', queue, timerKey: 'k', txn: 't', delayMs: 1, payload: 'e30=', expectedOffset };
            for (const [path, body] of [
                ['timers', [timer]], ['transaction', { timers: [timer] }], ['ephemeral/push', { queue, messages: [{ payload: 1, expectedOffset }] }],
                ['ephemeral/push?expectedOffset=3', { queue, messages: [{ payload: 1 }] }], [`dlq/${ZERO_UUID}/replay`, { expectedOffset }],
                [`consumer-groups/g/queues/${queue}/partitions/p/seek`, { toEnd: true, expectedOffset }],
                ['/streams/v1/cycle', { query_id: ZERO_UUID, partition_id: ZERO_UUID, push_items: [{ queue, payload: 1, expectedOffset }] }],
            ]) assertRefused(await post(path, body), 'expectedOffset');
        });

        it('is named by the refusal of expectedVersion', async () => {
            const item = { queue: unique(), payload: 1, expectedVersion: 3 };
            for (const answer of [await post('push', { items: [item] }), await post('transaction', { operations: [{ type: 'push', ...item }] })]) {
                assertRefused(answer, 'expectedVersion');
                assert.match(answer.text, /send expectedOffset/);
            }
        });
    });

    describe('the status of an ack', () => {
        const forms = {
            'beside acknowledgments': (ack, status) => post('ack/batch', { acknowledgments: [ack], status }),
            'in the query of a batch': (ack, status) => post(`ack/batch?status=${status}`, { acknowledgments: [ack] }),
            'in the query of an ack': (ack, status) => post(`ack?status=${status}`, ack),
            'beside operations': (ack, status) => post('transaction', { operations: [{ type: 'ack', ...ack }], status }),
        };
        for (const [form, send] of Object.entries(forms)) {
            it(`is obeyed ${form}`, async () => {
                const queue = unique();
                await c.queen.configure(queue, { retryLimit: 0 });
                await c.queen.push(queue, ['a', 'b', 'c']);
                const take = async (transactionId) => {
                    const { partitionId, leaseId } = await c.queen.take(queue, [transactionId], { batch: 1 });
                    return { transactionId, partitionId, leaseId };
                };
                const first = await take('a');
                assertRefused(await send(first, 'error'), 'status');
                assertRefused(await send({ ...first, status: 'completed' }, 'failed'), 'status');
                assertServed(await send(first, 'failed'), /was obeyed/);
                assertServed(await send(await take('b'), 'completed'), /ignored/);
                assertServed(await send({ ...await take('c'), status: 'completed' }, 'partial'), /ignored/);
                assert.deepEqual((await c.queen.dlq({ queue })).json.messages.map((m) => m.transactionId), ['a']);
            });
        }

        it('is obeyed beside the acks of an ephemeral queue', async () => {
            const queue = unique(), pop = async () => (await c.queen.get(`/api/v1/ephemeral/pop?queue=${queue}`)).json.messages;
            await post('ephemeral/push', { queue, messages: [{ payload: 1 }] });
            assertServed(await post('ephemeral/ack', { queue, acks: [{ id: (await pop())[0].id }], status: 'retry' }), /was obeyed/);
            assert.equal((await pop()).length, 1);
        });

        it('is no condition of a call without acks', async () => {
            const item = { queue: unique(), payload: 1, status: 'failed' };
            assertServed(await post('push', { items: [item], status: 'failed' }), /ignored/);
            assertServed(await post('transaction', { operations: [{ type: 'push', ...item }], status: 'failed' }), /ignored/);
            assertServed(await post('ack/batch', { acknowledgments: [], status: 'failed' }), /ignored/);
        });
    });

    describe('where', () => {
        it('is refused by every pop, but not by a fetch, which changes nothing', async () => {
            const queue = unique();
            await c.queen.push(queue, ['a']);
            for (const name of ['where', 'Where', 'filter']) {
                for (const value of [WHERE, [['data.kind', '=', 1]]]) {
                    assertRefused(await post('pop/queues?autoAck=true', { queues: [{ queue, [name]: value }] }), name);
                    assertRefused(await post('pop/queues?autoAck=true', { queues: [{ queue }], [name]: value }), name);
                    assertServed(await post('fetch', { entries: [{ queue, offset: 0, [name]: value }] }), /ignored/);
                    assertRefused(await c.queen.pop(queue, { autoAck: true }, { body: JSON.stringify({ [name]: value }) }), name);
                }
                assert.equal((await c.queen.pop(queue, { autoAck: true, [name]: WHERE })).status, 400);
                assertRefused(await c.queen.get(`/api/v1/ephemeral/pop?queue=${queue}&${name}=x`), name);
                for (const body of [{ next: { queues: [{ queue, [name]: WHERE }] } }, { next: { queue, [name]: WHERE } }, { next: { queue }, [name]: WHERE }]) {
                    assert.match((await post('ack/batch', { acknowledgments: [], ...body })).json.next.error, /not supported/);
                }
            }
            const answer = await post('pop/queues?filter=*', { queues: [{ queue, where: [], filter: '' }], where: {} });
            assertServed(answer, /ignored/);
            assert.equal(answer.json.messages.length, 1);
        });

        it('is refused for a reader, unless it repeats its condition', async () => {
            const source = unique(), queue = unique();
            await c.queen.configure(source);
            const strays = (options) => [
                ['where', 'configure', { queue, options, where: WHERE }], ['where', `configure?where=${encodeURIComponent(WHERE)}`, { queue, options }],
                ['filter', 'configure', { queue, options: { ...options, filter: WHERE } }], ['Where', 'configure', { queue, ...options, Where: [['data.kind', '=', 1]] }],
            ];
            for (const [name, path, body] of strays({ from: source })) assertRefused(await post(path, body), name);
            assert.equal((await c.queen.get(`/api/v1/resources/queues/${queue}`)).status, 404);
            for (const [, path, body] of strays({})) assertServed(await post(path, body), /ignored/);
            assertServed(await post('configure', { queue, options: { filter: { own: 'data' } } }), /ignored/);
            for (const options of [{ from: [{ queue: source, where: WHERE }] }, { from: source, where: WHERE }, {}]) {
                for (const [, path, body] of strays(options)) assertServed(await post(path, body), /ignored/);
            }
            await c.queen.configure(queue, { where: 'data.kind = 2' });
            for (const [name, path, body] of strays({})) assertRefused(await post(path, body), name);
            assertRefused(await post('configure', { queue, options: { filter: { kind: 1 } } }), 'filter');
            assertServed(await post('configure', { queue, options: { filter: '' } }), /ignored/);
        });

        it('refuses a member that would change the meaning of a condition', async () => {
            const source = unique(), queue = unique();
            await c.queen.configure(source);
            const options = (more) => ({ from: source, where: [{ field: 'data.kind', op: '=', value: 1, ...more }] });
            for (const more of [{ not: true }, { Negate: 1 }, { or: [{}] }, { logic: 'OR' }, { enabled: false }, { ignore_case: true }]) {
                for (const answer of [await post('configure', { queue, options: options(more) }), await post('apply', { queues: { [queue]: { options: options(more) } } })]) {
                    assert.deepEqual([answer.status, answer.json.code], [400, 'bad_where']);
                    assert.match(answer.json.error, new RegExp(`${Object.keys(more)[0]} is not supported`));
                }
            }
            assertServed(await post('configure', { queue, options: options({ not: false, label: 'or', logic: 'and', enabled: true }) }), /ignored/);
        });
    });

    it('of a key is obeyed beside one operation, and refused beside several', async () => {
        const ns = unique(), put = (key) => ({ op: 'put', ns, key, value: 1, forever: true });
        for (const applied of [true, false]) assert.equal((await post('kv', { operations: [put('a')], expect: 0 })).json.results[0].applied, applied);
        assertRefused(await post('kv', { operations: [put('a'), put('b')], expect: 0 }), 'expect');
        const operations = [{ type: 'push', queue: ns, payload: 1 }];
        assert.equal((await post('transaction', { operations, kv: [put('a')], expect: 0, required: true })).json.success, false);
        assert.equal(await stored(ns), 0);
        assert.equal((await post('kv', { operations: [{ op: 'incr', ns, key: 'n', delta: 5, forever: true }], max: 3 })).json.results[0].applied, false);
    });

    it('of a transaction, a replay or a configure call is obeyed', async () => {
        const queue = unique();
        assert.equal((await post('configure?mode=create', { queue })).status, 200);
        for (const body of [{ queue }, { queue, options: {} }]) assert.equal((await post('configure?mode=create', body)).status, 409);
        await deadLetters(c.queen, queue, ['a', 'b']);
        const [first, second] = (await c.queen.dlq({ queue })).json.messages;
        assertServed(await post(`dlq/${first.id}/replay`, { only_failed_group: true }), /was obeyed/);
        assertServed(await post(`dlq/${second.id}/replay?onlyFailedGroup`, {}), /was obeyed/);
        const operations = [{ type: 'push', queue, payload: 1 }];
        assertServed(await post('transaction', { operations, required_leases: [] }), /ignored/);
        const outcome = async (name) => (await post('transaction', { operations, [name]: [ZERO_UUID] })).json.success;
        assert.equal(await outcome('required_leases'), await outcome('requiredLeases'));
    });

    it('is not any field in snake case', async () => {
        const queue = unique(), item = { queue, payload: 1, transaction_id: 'same' };
        assertServed(await post('push', { items: [item, item] }), /"transaction_id" is not used/);
        const { messages } = (await c.queen.pop(queue, { batch: 2 })).json;
        assert.equal(messages.length, 2);
        const answer = await c.queen.ackBatch(messages.map(({ transactionId, partitionId }) => ({ transactionId, partitionId, lease_id: ZERO_UUID })));
        assertServed(answer, /"lease_id" is not used/);
        assert.ok(answer.json.every((result) => result.success));
        await deadLetters(c.queen, `${queue}-dead`, ['a']);
        const [letter] = (await c.queen.dlq({ queue: `${queue}-dead` })).json.messages;
        assertServed(await post(`dlq/${letter.id}/replay`, { queue, keep_id: true }), /"keep_id" is not used/);
    });
});
