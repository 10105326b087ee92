// Binary push and transaction bodies: the verdicts of JSON, and limits on what they unpack to.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { binaryPush, binaryTransaction, bytes, COUNTS, frame, FRAMES, IDS, number, otherZstdForms, sized, ZSTD, zstd } from '../../lib/binary_body.mjs';
import { hold } from '../../lib/hold.mjs';
import { STOP_PARTITION_WRITES } from '../../lib/internals/log_locks.mjs';
import { assertError, unique, until, useQueen } from '../../lib/queen.mjs';

const LIMIT = 8 << 20;
const TENANT = { headers: { 'X-Queen-Tenant': '11111111-1111-4111-8111-111111111111' } };
const text = (length) => JSON.stringify('x'.repeat(length));
const one = { payload: '1' };

describe('binary bodies', () => {
    const c = useQueen({
        workers: 1,
        env: { QUEEN_MAX_BODY_BYTES: String(LIMIT), QUEEN_WORKER_MEMORY_MB: '64', QUEEN_TENANCY_HEADER: 'true', QUEEN_ENCRYPTION_KEY: 'a1'.repeat(32) },
    });
    const push = (body, options) => c.queen.post('/api/v1/push', body, options);
    const commit = (body) => c.queen.post('/api/v1/transaction', body);
    const popAll = async (queue) => (await c.queen.pop(queue, { batch: 100, autoAck: true })).json?.messages ?? [];

    for (const flags of [0, ZSTD, IDS, IDS | ZSTD, FRAMES, FRAMES | IDS]) {
        it(`a push with the flags ${flags} stores its messages in order, and finds duplicates if they have ids`, async () => {
            const [queue, other] = [unique(), unique()];
            const messages = [{ payload: ' {"n":1.0,"é":"\\u0000"}\n', transactionId: 'a' }, { payload: 'null', transactionId: 'é' }];
            const first = await push(binaryPush(flags, [queue, 'p', messages], [other, 'empty', []], [other, 'Default', [one]]));
            assert.deepEqual([first.status, first.headers['queen-warning']], [201, undefined]);
            assert.deepEqual(first.json.map((r) => [r.index, r.queueName, r.status]), [[0, queue, 'queued'], [1, queue, 'queued'], [2, other, 'queued']]);
            assert.equal(first.json[2].transaction_id, first.json[2].message_id);
            const popped = await c.queen.pop(queue, { batch: 9 });
            assert.ok(popped.text.includes('"data":{"n":1.0,"é":"\\u0000"},'), popped.text);
            assert.deepEqual(popped.json.messages.map((m) => [m.id, m.transactionId, m.partition]),
                first.json.slice(0, 2).map((r) => [r.message_id, r.transaction_id, 'p']));
            const duplicate = flags & (IDS | FRAMES) ? 2 : 0;
            const again = await push(binaryPush(flags | COUNTS, [queue, 'p', [...messages, one]]));
            assert.deepEqual([again.status, again.json], [201, { count: 3, queued: 3 - duplicate, duplicate, error: 0 }]);
        });
    }

    it('a push without messages is answered like an empty list', async () => {
        assert.deepEqual((await push(binaryPush(0))).json, []);
        assert.deepEqual((await push(binaryPush(COUNTS))).json, { count: 0, queued: 0, duplicate: 0, error: 0 });
    });

    it('a frame keeps its message id and headers, and an invalid header gets a warning', async () => {
        const queue = unique(), id = randomUUID();
        const answer = await push(binaryPush(FRAMES, [queue, 'p', [{ ...one, id, headers: { kind: 'a "b"\né', 'queen-x': '1' } }]]));
        assert.match(answer.headers['queen-warning'], /queen-x/);
        assert.deepEqual((await popAll(queue)).map((m) => [m.id, m.headers]), [[id, { kind: 'a "b"\né' }]]);
    });

    it('encryption and tenants apply', async () => {
        const queue = unique();
        await c.queen.configure(queue, { encryptionEnabled: true });
        await push(binaryPush(FRAMES, [queue, 'p', [{ payload: '"ours"' }]]));
        await push(binaryPush(FRAMES, [queue, 'p', [{ payload: '"theirs"' }]]), TENANT);
        assert.deepEqual((await c.queen.get(`/api/v1/messages?queue=${queue}`)).json.messages.map((m) => [m.data, m.isEncrypted]), [['ours', true]]);
        assert.deepEqual((await c.queen.get(`/api/v1/pop/queue/${queue}`, TENANT)).json.messages.map((m) => m.data), ['theirs']);
    });

    it('a transaction lists its JSON operations, then its pushes, then its riders', async () => {
        for (const flags of [0, COUNTS]) {
            const [input, output] = [unique(), unique()];
            await c.queen.push(input, ['in']);
            const { partitionId, leaseId } = await c.queen.take(input, ['in']);
            const head = {
                operations: [{ type: 'ack', transactionId: 'in', partitionId, leaseId }],
                kv: [{ op: 'put', ns: 'binary', key: input, value: 1, ttlSeconds: 60 }],
            };
            const body = binaryTransaction(flags, head, [output, 'p', ['a', 'b', 'a'].map((transactionId) => ({ ...one, transactionId }))]);
            const { json } = await commit(body);
            assert.deepEqual(json.results.map((r) => `${r.index} ${r.type}`), flags ? ['4 kv'] : ['0 ack', '1 push', '2 push', '3 push', '4 kv']);
            assert.deepEqual([json.pushed, json.duplicate, json.acked], flags ? [2, 1, 1] : [undefined, undefined, undefined]);
            assert.equal((await commit(body)).json.reason, 'duplicate');
            assert.deepEqual((await popAll(output)).map((m) => m.transactionId), ['a', 'b']);
        }
    });

    it('a transaction may have no head', async () => {
        const queue = unique();
        assert.equal((await commit(binaryTransaction(0, null, [queue, 'p', [one]]))).json.success, true);
        assert.equal((await popAll(queue)).length, 1);
    });

    it("only one frame of zstd's current format is unpacked", async () => {
        const queue = unique();
        const groups = binaryPush(0, [queue, 'p', [one]]).subarray(5);
        const framed = (packed) => bytes(number(4, 1), sized(2, queue), sized(2, 'p'), number(4, 1), sized(4, packed));
        const refusal = /one zstd frame/;
        for (const packed of otherZstdForms(groups)) assertError(await push(bytes('QPB1\x01', number(4, groups.length), packed)), 400, refusal);
        for (const packed of otherZstdForms(frame(one))) {
            assertError(await push(bytes('QPB1\x08', framed(packed))), 400, refusal);
            assertError(await commit(bytes('QTB1\0', sized(4, ''), framed(packed))), 400, refusal);
        }
        assert.equal((await c.queen.pop(queue)).status, 204);
    });

    it('a body that is cut anywhere, or is wrong, gets 400 and stores nothing', async () => {
        const queue = unique();
        const framed = (count, packed) => bytes('QPB1\x08', number(4, 1), sized(2, queue), sized(2, 'p'), number(4, count), sized(4, packed));
        const after = (flags, message) => binaryPush(flags, [queue, 'p', [one, message]]);
        const cuts = (body) => Array.from({ length: body.length - 4 }, (_, i) => body.subarray(0, 4 + i));
        for (const [body, error] of [
            ...[IDS, ZSTD, FRAMES].flatMap((flags) => cuts(after(flags, one))).map((cut) => [cut, /bad body/]),
            [bytes(after(0, one), 'x'), /1 bytes follow the last group/],
            ['QPB1\x10\0\0\0\0', /unknown bits 16/],
            ['QPB1\x09\0\0\0\0', /1 and 8/],
            [after(0, { payload: '{' }), /message 1: payload/],
            [after(0, { payload: '1,"admin":true' }), /message 1: payload/],
            [after(FRAMES, { payload: '' }), /message 1: payload/],
            [after(IDS, { ...one, transactionId: Buffer.from([0xff]) }), /transactionId is not valid UTF-8/],
            [after(IDS, { ...one, transactionId: 'x'.repeat(1025) }), /transactionId has 1025 bytes, the limit is 1024/],
            [after(FRAMES, { ...one, headers: { a: Buffer.from([0xff]) } }), /header 0 is not valid UTF-8/],
            [binaryPush(0, [queue, '', [one]]), /partition is empty/],
            [framed(1, zstd(frame(one), false)), /states its size/],
            [framed(1, zstd(bytes(frame(one), frame(one)))), /follow the last message/],
            [framed(1, zstd(frame(one).fill(4, 4, 5))), /flag byte is 4/],
            [bytes('QPB1\x01', number(4, 5), zstd(number(4, 0))), /found 4 bytes instead of 5/],
        ]) {
            const answer = await push(body);
            assertError(answer, 400, error);
            assert.equal(answer.json.code, 'bad_body');
        }
        for (const cut of cuts(binaryTransaction(0, { operations: [] }, [queue, 'p', [one]]))) {
            const answer = await commit(cut);
            assert.deepEqual([answer.status, answer.json.reason], [400, 'bad_body']);
        }
        assertError(await commit(after(0, one)), 400, /binary push/);
        assertError(await c.queen.get(`/api/v1/resources/queues/${queue}`), 404);
    });

    it('a body that unpacks beyond the body limit gets 413', async () => {
        const queue = unique();
        const half = [queue, 'p', [{ payload: text(LIMIT / 2) }]];
        const escaped = [queue, 'p', Array(200).fill({ ...one, headers: { a: '\x01'.repeat(8000) } })];
        const limit = new RegExp(`more than ${LIMIT} bytes`);
        for (const body of [binaryPush(ZSTD, half, half), binaryPush(FRAMES, half, half), binaryPush(FRAMES, escaped)]) assertError(await push(body), 413, limit);
        assertError(await commit(binaryTransaction(0, null, half, half)), 413, limit);
        const many = bytes(number(4, 1), sized(2, queue), sized(2, 'p'), number(4, 100001), Buffer.alloc(5 * 100001, sized(4, '1')));
        assertError(await push(bytes('QPB1\0', many)), 413, /100000 messages/);
        assert.equal((await push(binaryPush(FRAMES, half))).status, 201);
    });

    // Each has a little less than an eighth of the worker's memory.
    for (const [what, messages, flags = ZSTD | COUNTS, nameLength = 0] of [
        ['bytes', [{ payload: text(LIMIT - 5000) }]],
        ['messages', Array(31000).fill(one)],
        ['messages and their answer', Array(12000).fill(one), ZSTD, 200],
    ]) {
        it(`unpacked ${what} count against the worker's memory for bodies`, async () => {
            const queue = unique().padEnd(nameLength, 'q');
            await c.queen.push(queue, ['first'], 'p');
            const body = binaryPush(flags, [queue, 'p', messages]);
            const release = await hold(c.instance, STOP_PARTITION_WRITES);
            const answers = [];
            const sent = Array.from({ length: 9 }, async () => answers.push(await push(body)));
            await until(() => answers.length > 0, 'the refusal').finally(release);
            assertError(answers[0], 429, /overloaded/);
            await Promise.all(sent);
            assert.deepEqual(answers.map((answer) => answer.status), [429, ...Array(8).fill(201)]);
            assert.equal((await push(body)).status, 201);
        });
    }
});
