// Input as people send it: the result of the clean form, a 400 that says why, or a warning (docs/openapi.yaml).
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { brotliCompressSync, deflateSync, gzipSync } from 'node:zlib';
import { assertError, query, unique, until, useQueen, ZERO_UUID } from '../../lib/queen.mjs';

const warnings = (answer) => answer.headers['queen-warning'] ?? '';

function assertWarns(answer, ...patterns) {
    assert.ok(answer.status < 300, answer.text);
    for (const pattern of patterns) assert.match(warnings(answer), pattern);
}

function assertQuiet(answer) {
    assert.ok(answer.status < 300, answer.text);
    assert.equal(warnings(answer), '');
}

/** A valid request, as client libraries write it, for each route that reads a body. */
function requestsWithBodies(queue) {
    const address = { transactionId: 't', partitionId: ZERO_UUID };
    const ack = { ...address, status: 'completed', error: null, leaseId: ZERO_UUID };
    const item = { queue, partition: 'p', payload: { anyKey: 1 } };
    const stream = { query_id: ZERO_UUID, partition_id: ZERO_UUID };
    const defaults = {
        leaseTime: 300, retryLimit: 3, priority: 0, delayedProcessing: 0, windowBuffer: 0, maxSize: 0,
        retentionSeconds: 0, completedRetentionSeconds: 0, encryptionEnabled: false,
    };
    return [
        ['/api/v1/configure', { queue, namespace: null, task: null, options: defaults }],
        ['/api/v1/push', { items: [{ ...item, transactionId: 't', traceId: null }] }],
        ['/api/v1/ack', { ...ack, consumerGroup: 'g' }],
        ['/api/v1/ack/batch', { acknowledgments: [ack], consumerGroup: null }],
        [`/api/v1/lease/${ZERO_UUID}/extend`, { seconds: 60 }],
        ['/api/v1/transaction', { operations: [{ type: 'push', items: [item] }, { type: 'push', ...item }], requiredLeases: [] }],
        ['/api/v1/consumer-groups/input/subscription', { subscriptionTimestamp: '2026-03-01T10:00:00Z' }],
        [`/api/v1/consumer-groups/input/queues/${queue}/seek`, { toEnd: true }],
        [`/api/v1/dlq/${ZERO_UUID}/replay`, { queue }],
        [`/api/v1/messages/${ZERO_UUID}/t/dlq`, { error: 'why' }],
        ['/api/v1/traces', { ...address, consumerGroup: 'g', traceNames: null, eventType: 'info', data: {} }],
        ['/api/v1/kv', { operations: [{ op: 'get', ns: 'input', key: 'k' }] }],
        ['/api/v1/kv/input/k', { value: 1, ttlSeconds: 60 }, 'PUT'],
        ['/api/v1/resources/kv/list', { namespace: 'input', limit: 5 }],
        ['/api/v1/timers', { operations: [{ op: 'schedule', queue, timerKey: 'k', txn: 't', delayMs: 60000, payload: 'e30=' }] }],
        ['/api/v1/system/maintenance', { enabled: false }],
        ['/api/v1/system/maintenance/pop', { enabled: false }],
        ['/api/v1/system/kv-timers', { kv: true }],
        ['/streams/v1/queries', { name: queue, source_queue: queue, sink_queue: null, config_hash: 'h', reset: false }],
        ['/streams/v1/state/get', { ...stream, keys: [] }],
        ['/streams/v1/cycle', { ...stream, push_items: [item], ack: { transactionId: 't', leaseId: ZERO_UUID, status: 'completed', count: 1 } }],
    ];
}

describe('input', () => {
    const c = useQueen({ workers: 1 });
    const filledQueue = async (options = {}) => {
        const queue = unique();
        await c.queen.configure(queue, options);
        await c.queen.push(queue, ['a']);
        return queue;
    };
    const configure = (body) => c.queen.post('/api/v1/configure', { queue: unique(), ...body });

    it('logs warnings at a limited rate, and sends every one as a header', async () => {
        const requests = 100;
        for (let i = 0; i < requests; i++) assertWarns(await c.queen.get('/status?colour=red'), /"colour"/);
        const lines = () => c.instance.log('worker').split('\n').filter((line) => /input ignored.*colour/.test(line));
        await until(() => lines().length > 0, 'the warning is logged');
        assert.ok(lines().length < requests);
    });

    it('reads the body of every route by the same rules', async () => {
        for (const [path, fields, method = 'POST'] of requestsWithBodies(unique())) {
            const send = (body) => c.queen.request(method, path, { body });
            const text = JSON.stringify(fields);
            const upperCase = JSON.stringify(Object.fromEntries(Object.entries(fields).map(([key, value]) => [key.toUpperCase(), value])));
            const { status } = await send(text);
            assert.ok(status !== 400 && status < 500, `${path}: ${status}`);
            for (const body of [text, `\ufeff${text}\r\n`, upperCase]) {
                const answer = await send(body);
                assert.deepEqual([answer.status, warnings(answer)], [status, ''], `${path} ${body}: ${answer.text} ${warnings(answer)}`);
            }
            assert.match(warnings(await send(JSON.stringify({ ...fields, colour: 'red' }))), /"colour"/, path);
            const encoded = { gzip: gzipSync(text), deflate: deflateSync(text), 'UTF-16': Buffer.from(`\ufeff${text}`, 'utf16le') };
            for (const [name, body] of Object.entries(encoded)) {
                const answer = await send(body);
                assert.deepEqual([answer.status, answer.text.includes(name)], [400, true], `${path}: ${answer.text}`);
            }
        }
    });

    it('refuses a Content-Encoding by name, unless the body is plain JSON', async () => {
        const push = (body, encoding) => c.queen.post('/api/v1/push', body, { headers: { 'Content-Encoding': encoding } });
        assertError(await push(brotliCompressSync('{"items":[]}'), 'br'), 400, /Content-Encoding br/);
        assertQuiet(await push('{"items":[]}', 'utf-8'));
    });

    it('seeks to a time in any accepted form, and shows it as understood', async () => {
        const queue = await filledQueue();
        const seek = (timestamp) => c.queen.post(`/api/v1/consumer-groups/g/queues/${queue}/seek`, { timestamp });
        for (const time of ['1700000101', 1700000101, '1700000101000', 1700000101000, '2023-11-15 00:15:01 GMT+02:00']) {
            assert.equal((await seek(time)).json.targetTimestamp, '2023-11-14T22:15:01.000000Z');
            await (await c.queen.take(queue, ['a'], { consumerGroup: 'g' })).complete();
        }
        for (const time of ['3/1/2020, 10:00:00 AM', '03.01.2020 10:00', '01-Mar-20 10:00', '2020-03-01 12:00 IST']) {
            assertWarns(await seek(time), /timestamp was read as 2020-03-01T10:00:00.000000Z/);
        }
        assertQuiet(await seek('12/25/2020'));
    });

    it('reads from and to of listings and reports as times', async () => {
        const queue = await filledQueue();
        const listed = async (range) => (await c.queen.get(`/api/v1/messages${query({ queue, ...range })}`)).json.messages.length;
        assert.equal(await listed({ from: 1700000101 }), 1);
        assert.equal(await listed({ from: 1600000101, to: 1700000101 }), 0);
        for (const path of ['messages', 'dlq', 'status', 'status/analytics', 'analytics/queue-lag', 'analytics/retention']) {
            assertWarns(await c.queen.get(`/api/v1/${path}?to=05.01.2026`), /to was read as 2026-05-01.*month comes first/);
            assertError(await c.queen.get(`/api/v1/${path}?to=soon`), 400, /to does not parse/);
        }
    });

    it('understands subscriptionFrom with an unencoded plus sign, and refuses nonsense', async () => {
        const queue = await filledQueue();
        const pop = (group, from) => c.queen.get(`/api/v1/pop/queue/${queue}?consumerGroup=${group}&subscriptionMode=all&subscriptionFrom=${from}`);
        assert.equal((await pop('future', '2999-01-01T00:00:00+00:00')).status, 204);
        assertError(await pop('past', 'soon'), 400, /subscriptionFrom.*ISO 8601/);
        assert.equal((await pop('past', '2001-01-01T00:00:00+00:00')).status, 200);
        assert.equal((await pop('relative', 'now-3600000')).status, 200);
    });

    it('takes [] for an empty object', async () => {
        const queue = await filledQueue();
        const { leaseId, partitionId } = await c.queen.take(queue, ['a']);
        for (const body of ['[]', '[\n]']) assertQuiet(await c.queen.extend(leaseId, body));
        assertQuiet(await c.queen.ack({ transactionId: 'a', partitionId, leaseId, status: 'retry' }));
        assertQuiet(await c.queen.post(`/api/v1/messages/${partitionId}/a/dlq`, []));
        assertQuiet(await c.queen.post(`/api/v1/dlq/${(await c.queen.dlq({ queue })).json.messages[0].id}/replay`, []));
        assertQuiet(await c.queen.request('DELETE', '/api/v1/kv/input/k', { body: '[]' }));
        assertQuiet(await c.queen.post('/api/v1/push', `{"items":[{"queue":"${queue}","payload":1,"headers":[ ]}]}`));
    });

    it('serves placeholders in optional fields', async () => {
        const queue = await filledQueue();
        const answer = await c.queen.pop(queue);
        assert.equal((await c.queen.ack({ ...answer.json.messages[0], status: 'retry' })).json[0].leaseReleased, true);
        assertQuiet(await c.queen.get(`/api/v1/resources/queues/${queue}/depth?consumerGroup=`));
        assertQuiet(await c.queen.post(`/api/v1/messages/${answer.json.partitionId}/a/dlq`, { consumerGroup: '' }));
        const timer = { op: 'schedule', queue, timerKey: 'k', txn: 't', delayMs: 60000, payload: 'e30=' };
        assertWarns(await c.queen.post('/api/v1/timers', [{ ...timer, Attempts: 0 }]), /"Attempts"/);
    });

    it('rounds the seconds of an extension up', async () => {
        const { leaseId } = await c.queen.take(await filledQueue(), ['a'], { leaseSeconds: 20 });
        const before = Date.now();
        const answer = await c.queen.extend(leaseId, { seconds: 22.5 });
        assertQuiet(answer);
        const start = Date.parse(answer.json.expiresAt) - 23000;
        assert.ok(start >= before && start <= Date.now(), answer.text);
        assertWarns(await c.queen.extend(leaseId, '{"seconds":1e999}'), /lowered to the maximum/);
    });

    it('extends a lease by quoted seconds, and warns about a broken body', async () => {
        const { leaseId } = await c.queen.take(await filledQueue(), ['a']);
        const before = Date.now();
        assert.ok(Date.parse((await c.queen.extend(leaseId, '{"seconds":"600"}')).json.expiresAt) >= before + 600000);
        for (const body of ['{"seconds":', 'seconds=600', '[600]']) {
            assertWarns(await c.queen.extend(leaseId, body), /ignored, and seconds is 60/);
        }
        assertError(await c.queen.extend(leaseId, '{"seconds":-1}'), 400, /seconds must be from 1/);
    });

    it('takes "Status":"failed" as a failure, and keeps a reason with NUL whole', async () => {
        const senders = [
            (ack) => c.queen.ack(ack),
            (ack) => c.queen.ackBatch([ack]),
            (ack) => c.queen.post('/api/v1/transaction', { operations: [{ Type: 'ack', ...ack }] }),
        ];
        for (const send of senders) {
            const queue = await filledQueue({ retryLimit: 0 });
            const { partitionId, leaseId } = await c.queen.take(queue, ['a']);
            assertQuiet(await send({ transactionId: 'a', partitionId, leaseId, Status: 'failed', error: 'a\0b' }));
            assert.deepEqual((await c.queen.dlq({ queue })).json.messages.map((m) => m.errorMessage), ['a\ufffdb']);
        }
    });

    it('takes an empty PHP array for no options', async () => {
        assertQuiet(await configure({ options: [] }));
    });

    it('warns about options that are unknown, adjusted or without effect', async () => {
        const cases = [
            [{ colour: 5 }, /"colour" is unknown/, 300],
            [{ leaseTime: 0 }, /leaseTime 0 was raised to the minimum, 1/, 1],
            [{ minPopWaitTime: '70000' }, /minPopWaitTime 70000 was lowered/, 300],
            [{ ttl: 5 }, /ttl .* no effect/, 300],
            [{ retentionSeconds: 5 }, /until retentionEnabled/, 300],
            [{ deadLetterQueue: false }, /dlqAfterMaxRetries/, 300],
        ];
        for (const [options, warning, leaseTime] of cases) {
            for (const answer of [await configure({ options }), await configure(options)]) {
                assertWarns(answer, warning);
                assert.equal(answer.json.options.leaseTime, leaseTime);
            }
        }
        assertQuiet(await configure({ mode: 'replace', namespace: 'n', retentionEnabled: true, retentionSeconds: 5 }));
    });

    it('warns about pop parameters, also on the empty answer to a long poll', async () => {
        const queue = await filledQueue();
        const answer = await c.queen.pop(queue, { colour: 'g', batch: 20000 });
        assertWarns(answer, /"colour"/, /batch 20000 was lowered to the maximum, 10000/);
        assertWarns(await c.queen.pop(queue, { wait: true, timeout: 50, colour: 'g' }), /"colour"/);
        assertQuiet(await c.queen.pop(queue, { batch: 1, wait: false, timeout: 30000, consumerGroup: 'g', autopilot: true }));
    });

    it('warns about a body on a route that reads none', async () => {
        assertWarns(await c.queen.pop(unique(), {}, { body: '{"colour":"g"}' }), /body is not used/);
        assertQuiet(await c.queen.post('/api/v1/stats/refresh', {}));
    });

    it('takes consumerGroup for group in a depth', async () => {
        const queue = await filledQueue();
        await (await c.queen.take(queue, ['a'], { consumerGroup: 'g', subscriptionMode: 'all' })).complete();
        const depth = async (search) => (await c.queen.get(`/api/v1/resources/queues/${queue}/depth${search}`)).json;
        assert.deepEqual(await depth('?consumerGroup=g'), await depth('?group=g'));
        assert.notDeepEqual(await depth('?consumerGroup=g'), await depth(''));
    });

    it('keeps warnings few, short and inside their header', async () => {
        const fields = Array.from({ length: 500 }, (_, i) => [`${i}\r\nX-Other: é${'x'.repeat(500)}`, 1]);
        const answer = await c.queen.post('/api/v1/push', { items: [], ...Object.fromEntries(fields) });
        assertWarns(answer, /^[ -~]{1,2048}$/, /further warnings were left out$/);
        assert.equal(answer.headers['x-other'], undefined);
    });
});
