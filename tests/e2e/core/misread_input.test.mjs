// A near miss of a name, a field that cannot apply and an unusable value get 400, and change nothing.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { unique, useQueen, ZERO_UUID } from '../../lib/queen.mjs';
import { byQueue, byTenant, caller, methodOf, populate, snapshot } from '../../lib/tenant_routes.mjs';

// The members of these are the user's own, or have names that the user chooses.
const DATA = ['payload', 'value', 'data', 'headers'];
const WHERE = 'data.kind = 1';

/** @param {string} name */
const kebabCase = (name) => name.replace(/[A-Z_]/g, (letter) => `-${letter.toLowerCase()}`);

/**
 * Copies of a body, each with a misspelled twin of one of its fields.
 * @param {any} value
 * @returns {[string, any][]} the right name, and the copy
 */
function withMisspelling(value) {
    if (value === null || typeof value !== 'object') return [];
    return Object.entries(value).flatMap(([key, member]) => {
        const inner = DATA.includes(key) ? [] : withMisspelling(member);
        if (Array.isArray(value)) return inner.map(([name, copy]) => [name, value.with(Number(key), copy)]);
        const own = kebabCase(key) === key ? [] : [[key, { ...value, [kebabCase(key)]: 'twin' }]];
        return [...own, ...inner.map(([name, copy]) => [name, { ...value, [key]: copy }])];
    });
}

/**
 * @param {{status: number, text: string, json: any}} answer
 * @param {RegExp} pattern
 * @param {string} label
 */
function assertRefused(answer, pattern, label) {
    assert.equal(answer.status, 400, `${label}: ${answer.text}`);
    assert.match(answer.json.detail ?? answer.json.error, pattern, label);
}

/** @param {string} text a field's name, or a text that ends in NAME=VALUE */
const outOfRange = (text) => new RegExp(`${/(\w+)(=[-\d]+)?$/.exec(text)[1]} must be from \\d+ to \\d+`);

/**
 * For each kind of request, rows of what the error says, the method and path, and the body.
 * @param {{queue: string, ack: object}} w an ordered queue, and the ack of its leased message
 * @returns {Record<string, [RegExp, string, any?][]>}
 */
function refusals({ queue, ack }) {
    const item = { queue, payload: 1 }, pop = `GET pop/queue/${queue}?autoAck=true`;
    const timer = { op: 'schedule', queue, timerKey: 'k', txn: 't', delayMs: 1, payload: 'e30=' };
    const put = { op: 'put', ns: 'misread', key: 'k', value: 1, forever: true };
    const seek = `POST consumer-groups/g/queues/${queue}/seek`;
    const items = [
        [/delay_seconds.*delaySeconds/, { delay_seconds: 60 }], [/delay.*delaySeconds/, { delay: 60 }], [/delayMs.*delaySeconds/, { delayMs: 60 }],
        [/transaction_id.*transactionId/, { transaction_id: 'a' }], [/partiton.*partition/, { partiton: 'p' }], [/partitionKey.*partition/, { partitionKey: 'p' }],
        [/expected_offset.*expectedOffset/, { expected_offset: 0 }], [/haeders.*headers/, { haeders: { a: 'b' } }], [/Queue.*queue/, { Queue: 'other' }],
        [/uniqueKey/, { uniqueKey: 'k' }], [/uniqueKey/, { uniqueKey: 'k', partition: 'p' }], [/uniqueKey/, { uniqueKey: {} }],
        [/big.*8192/, { headers: { big: 'x'.repeat(9000) } }], [/headers/, { headers: 5 }], [/a b/, { headers: { 'a b': 'c' } }],
        [/runAt.*deliverAt/, { runAt: '2100-01-01' }], [/expectedPreviousTs.*previousTs/, { expectedPreviousTs: '2026-01-01T00:00:00Z' }],
        [/expected_revision/, { expected_revision: 0 }], [/flow/, { flow: 'f' }], [/deliverAt/, { deliverAt: 'undefined' }],
    ];
    const acks = [
        [/lease_id.*leaseId/, { lease_id: ZERO_UUID }], [/stauts.*status/, { stauts: 'failed' }], [/group.*consumerGroup/, { group: 'other' }],
        [/offset/, { offset: 'x' }], [/delaySeconds/, { delaySeconds: 5 }], [/delaySeconds/, { status: 'retry', delaySeconds: '5m' }], [/unstarted/, { unstarted: true }],
    ];
    return {
        push: [
            ...items.map(([text, more]) => [text, 'POST push', { items: [item, { ...item, ...more }] }]),
            ...[{ delaySeconds: 60 }, { partition: 'p' }, { uniqueKey: 'k' }].map((more) => [/not read here/, 'POST push', { items: [item], ...more }]),
            [/an item of a push/, 'POST push', { items: [item], expectedOffset: 0 }],
            [/partition/, 'POST push?partition=p', { items: [item] }],
            ...[{ delaySeconds: 60 }, { deliverAt: '2100-01-01' }].flatMap((more) => [
                [/not supported here/, 'POST ephemeral/push', { queue, messages: [{ payload: 1, ...more }] }],
                [/not supported here/, 'POST /streams/v1/cycle', { query_id: ZERO_UUID, partition_id: ZERO_UUID, consumer_group: 'g', push_items: [{ ...item, ...more }] }],
            ]),
        ],
        pop: [
            [/group.*consumerGroup/, `${pop}&group=audit`], [/consumergroup.*consumerGroup/, `${pop}&consumergroup=audit`],
            [/partition.*path/, `${pop}&partition=p`], [/queue.*path/, 'GET pop?namespace=n&queue=other'], [/timeoutMs.*timeout/, `${pop}&timeoutMs=5`],
            [/waitMs.*send timeout/, `${pop}&waitMs=5`],
            [/latest.*all or new/, `${pop}&consumerGroup=audit&subscriptionMode=latest`], [/subscriptionFrom/, `${pop}&consumerGroup=g&subscriptionFrom=soon`],
            [/commitOnDelivery/, `${pop}&commitOnDelivery=yes`], [/batch.*several/, `${pop}&batch=1&batch=2`], [/filter.*reading queue/, `${pop}&filter=x`],
            [/consumerGroup/, pop, { consumerGroup: 'audit' }], [/where/, pop, { where: WHERE }],
            [/consumerGroup/, 'POST pop/queues', { queues: [{ queue }], consumerGroup: 'audit' }], [/autoAck/, 'POST pop/queues', { queues: [{ queue, autoAck: true }] }],
            [/where/, 'POST pop/queues', { queues: [{ queue, where: WHERE }] }], [/consumerGroup.*group/, `GET ephemeral/pop?queue=${queue}&consumerGroup=audit`],
        ],
        ack: [
            ...acks.map(([text, more]) => [text, 'POST ack', { ...ack, consumerGroup: 'g', ...more }]),
            ...acks.filter(([, more]) => !more.group).map(([text, more]) => [text, 'POST ack/batch', { consumerGroup: 'g', acknowledgments: [{ ...ack, ...more }] }]),
            [/status/, 'POST ack?status=failed', { ...ack, consumerGroup: 'g' }], [/consumerGroup/, 'POST ack?consumerGroup=g', ack],
            [/consumerGroup/, 'POST ack/batch', { acknowledgments: [{ ...ack, consumerGroup: 'g' }] }],
            ...[[/status/, { status: 'failed' }], [/next/, { next: queue }], [/auto_ack.*autoAck/, { next: { queue, auto_ack: true } }], [/filter/, { next: { queue, filter: WHERE } }]]
                .map(([text, more]) => [text, 'POST ack/batch', { consumerGroup: 'g', acknowledgments: [ack], ...more }]),
            [/seconds/, `POST lease/${ack.leaseId}/extend`, { seconds: 'long' }], [/leaseSeconds.*seconds/, `POST lease/${ack.leaseId}/extend`, { leaseSeconds: 600 }],
        ],
        transaction: [
            ...items.map(([text, more]) => [text, 'POST transaction', { operations: [{ type: 'push', items: [item, { ...item, ...more }] }] }]),
            ...acks.map(([text, more]) => [text, 'POST transaction', { operations: [{ type: 'ack', ...ack, consumerGroup: 'g', ...more }] }]),
            [/expectedOffset/, 'POST transaction', { operations: [{ type: 'push', items: [item], expectedOffset: 0 }] }],
            [/required_leases.*requiredLeases/, 'POST transaction', { operations: [{ type: 'push', ...item }], required_leases: [ZERO_UUID] }],
            [/expect/, 'POST transaction', { kv: [put], expect: 0 }], [/expectedOffset/, 'POST transaction', { timers: [{ ...timer, expectedOffset: 0 }] }],
        ],
        configure: [
            ...[
                [/lease_time.*leaseTime/, { lease_time: 5 }], [/LeaseTime.*leaseTime/, { LeaseTime: 5 }], [/retryLimt.*retryLimit/, { retryLimt: 5 }],
                [/retention.*retentionSeconds/, { retention: 5 }], [/filter.*where/, { filter: WHERE }], [/where.*from/, { where: WHERE }],
                [/retentionBytes/, { retentionBytes: '1G' }], [/retentionKeepLast/, { retentionKeepLast: -1 }],
            ].flatMap(([text, options]) => [[text, 'POST configure', { queue, options }], [text, 'POST configure', { queue, ...options }]]),
            [/leaseTime/, 'POST configure', { queue, options: {}, leaseTime: 5 }], [/options/, 'POST configure', { queue, options: '{"leaseTime":5}' }],
            [/mode/, 'POST configure?mode=create', { queue }], [/mode/, 'POST configure', { queue, options: { mode: 'create' } }],
            [/lease_time.*leaseTime/, 'POST apply', { queues: { [queue]: { options: { lease_time: 5 } } } }],
            [/overlap/, 'POST apply', { queues: { [queue]: { schedules: { s: { everySeconds: 60, payload: 1, overlap: 'never' } } } } }],
        ],
        'keys, timers and schedules': [
            [/max/, 'POST kv', [{ ...put, max: 5 }]], [/expected.*expect/, 'POST kv', [{ ...put, expected: 0 }]], [/ttl.*ttlSeconds/, 'PUT kv/misread/k', { value: 1, forever: true, ttl: 5 }],
            [/token/, 'POST locks', [{ op: 'acquire', name: 'l', ttlSeconds: 5, token: 1 }]],
            [/delaySeconds/, 'POST timers', [{ ...timer, delaySeconds: 60 }]], [/expectedOffset/, 'POST timers', [{ ...timer, expectedOffset: 0 }]],
            [/prefix/, `GET timers/${queue}?prefix=a`], [/expectedOffset/, 'POST ephemeral/push', { queue, messages: [{ payload: 1, expectedOffset: 0 }] }],
            ...[[/overlap/, { overlap: 'never' }], [/overlap/, { overlap: 'skip', partition: 'p' }], [/timezone/, { timezone: 'UTC' }]]
                .map(([text, more]) => [text, `PUT schedules/${queue}/s`, { everySeconds: 60, payload: 1, ...more }]),
        ],
        'a number outside its range': [
            ...['batch=-1', 'leaseSeconds=-1', 'leaseSeconds=2147483648', 'wait=true&timeout=-1']
                .map((number) => [outOfRange(number), `${pop}&${number}`]),
            [outOfRange('batch'), 'POST pop/queues', { queues: [{ queue, batch: -1 }] }],
            [outOfRange('seconds'), `POST lease/${ack.leaseId}/extend`, { seconds: 0 }],
            ...[-1, 1e12].map((delaySeconds) => [outOfRange('delaySeconds'), 'POST ack', { ...ack, consumerGroup: 'g', status: 'retry', delaySeconds }]),
            ...[
                'messages?limit=0', 'dlq?offset=-1', 'dlq?limit=-1', 'traces/names?limit=0', 'resources/queues?limit=0', 'resources/queues?offset=-1', 'schedules?limit=0',
                'consumer-groups/lagging?minLagSeconds=-1', `consumer-groups/g/queues/${queue}/lag?minutes=1441`, 'flows/k?limit=-1', `jobs/${queue}?limit=-1`,
                `jobs/${queue}?countLimit=-1`, `jobs/${queue}/a?wait=true&timeout=-1`, `messages/search?queue=${queue}&text=a&limit=0`,
                `ephemeral/pop?queue=${queue}&batch=-1`, `ephemeral/pop?queue=${queue}&timeout=-1`,
            ].map((target) => [outOfRange(target), `GET ${target}`]),
            ...['maxWaitMs', 'maxBytes', 'minBytes'].map((name) => [outOfRange(name), 'POST fetch', { entries: [{ queue, offset: 0 }], [name]: -1 }]),
            [outOfRange('maxBytes'), 'POST fetch', { entries: [{ queue, offset: 0, maxBytes: 0 }] }],
            [outOfRange('limit'), 'POST partitions/changed', { entries: [{ queue, limit: 0 }] }],
            [outOfRange('maxRecords'), 'POST feed', { maxRecords: 0 }], [outOfRange('limit'), 'POST dlq/replay', { queue, limit: 0 }],
        ],
        'reads and actions': [
            ...[[/partitionId/, { partitionId: 'nope' }], [/limit/, { limit: 'ten' }], [/last/, { last: 1 }], [/max_bytes.*maxBytes/, { max_bytes: 5 }]]
                .map(([text, more]) => [text, 'POST fetch', { entries: [{ queue, offset: 0, ...more }] }]),
            [/pendng.*pending/, 'GET messages?status=pendng'], [/queueName.*queue/, `GET messages?queueName=${queue}`], [/group.*consumerGroup/, 'GET dlq?group=g'],
            [/count/, 'GET dlq?count=yes'], [/sort/, 'GET resources/queues?sort=size'], [/groupBy/, 'GET dlq/reasons?groupBy=queue'],
            [/timestamp/, seek, { toEnd: true, timestamp: '2020-01-01' }], [/only_failed_group.*onlyFailedGroup/, `POST dlq/${ZERO_UUID}/replay`, { only_failed_group: true }],
            [/onlyFailedGroup/, `POST dlq/${ZERO_UUID}/replay?onlyFailedGroup`, {}], [/bad body/, `POST consumer-groups/g/queues/${queue}/pause`, 'partition=p'],
        ],
    };
}

describe('input that would be misread', () => {
    const c = useQueen({ workers: 1, env: { QUEEN_TENANCY_HEADER: 'true', QUEEN_CORS_ORIGINS: 'https://app.example' } });
    const newTenant = () => populate(caller(c.queen, { 'x-queen-tenant': randomUUID() }));
    const post = (path, body, headers = {}) => c.queen.post(`/api/v1/${path}`, body, { headers });
    const send = (method, path, body) => c.queen.request(method, path.startsWith('/') ? path : `/api/v1/${path}`, { body: typeof body === 'object' ? JSON.stringify(body) : body });
    const leased = async () => {
        const queue = unique();
        await c.queen.push(queue, ['a', 'b']);
        const [message] = (await c.queen.pop(queue, { consumerGroup: 'g', batch: 1 })).json.messages;
        const { transactionId, partitionId, leaseId } = message;
        return { queue, message, ack: { transactionId, partitionId, leaseId } };
    };

    for (const kind of Object.keys(refusals({ queue: '', ack: {} }))) {
        it(`is refused in ${kind}`, async () => {
            const w = await leased();
            for (const [text, request, body] of refusals(w)[kind]) {
                const [method, path] = request.split(' ');
                assertRefused(await send(method, path, body), text, `${request} ${JSON.stringify(body)?.slice(0, 400)}`);
            }
            assert.equal((await c.queen.ack({ ...w.ack, consumerGroup: 'g' })).json[0].leaseReleased, true);
            await c.queen.take(w.queue, ['a', 'b'], { partitions: 10 });
            assert.deepEqual((await c.queen.get(`/api/v1/timers/${w.queue}`)).json.rows, []);
        });
    }

    it('is refused by every route, for each field of its body', async () => {
        const w = await newTenant(), state = await snapshot(w);
        for (const [route, requests] of Object.entries({ ...byQueue, ...byTenant })) {
            for (const [target, , body] of requests(w)) {
                for (const [name, copy] of withMisspelling(body)) {
                    const answer = await w.send(methodOf(route), target, copy);
                    assert.equal(answer.status, 400, `${route} ${name}: ${answer.text}`);
                    assert.ok(answer.text.includes(kebabCase(name)), `${route} ${name}: ${answer.text}`);
                }
            }
        }
        assert.deepEqual(await snapshot(w), state);
    });

    it('is refused for each queue option', async () => {
        for (const { name } of (await c.queen.get('/api/v1/resources/queue-options')).json.options) {
            assertRefused(await post('configure', { queue: unique(), options: { [`_${name}`]: 1 } }), new RegExp(`send ${name}\\b`), name);
        }
    });

    it('is not a foreign field, an empty one or a repeat, which only get a warning', async () => {
        const { queue, message } = await leased(), item = { queue, payload: 1 };
        for (const [request, body] of [
            ['POST push', { items: [{ ...item, priority: 1, date: 'today', source: 'shop', position: 1, reader: 'a', delay_seconds: '' }] }],
            ['POST push', { items: [{ ...item, transactionId: 'c', transaction_id: 'c', headers: { 'queen-own': 'x' } }] }],
            [`GET pop/queue/${queue}/partition/p?partition=p&queue=${queue}&group=&match=1&partitions=4`],
            [`GET pop/queue/${queue}?subscriptionMode=timestamp&subscriptionFrom=now`],
            [`GET messages?queue=${queue}&status=failed&consumerGroup=g`],
            ['POST configure', { queue, options: { maxQueueSize: 5, owner: 'me' } }],
            ['POST ack/batch?consumerGroup=g', { consumerGroup: 'g', acknowledgments: [{ ...message, status: 'retry' }], next: { queue, batch: 1 } }],
            ['POST transaction', { operations: [{ type: 'push', ...item }, { type: 'ack', ...message, leaseId: null }] }],
        ]) {
            const [method, path] = request.split(' ');
            const answer = await send(method, path, body);
            assert.ok(answer.status < 300 && answer.headers['queen-warning'], `${request}: ${answer.status} ${answer.text}`);
        }
    });

    it('is not a delivered message that is pushed on whole', async () => {
        const { message } = await leased();
        const item = { ...message, payload: message.data };
        const queues = [unique(), unique(), unique()];
        await post('push', { items: [{ ...item, queue: queues[0] }] });
        await post('transaction', { operations: [{ type: 'push', items: [{ ...item, queue: queues[1] }] }, { type: 'push', ...item, queue: queues[2] }] });
        for (const queue of queues) await c.queen.take(queue, ['a']);
    });

    it("is not a traceId of another form, which Queen MQ's PHP library and command line send", async () => {
        const answer = await post('push', { items: [{ queue: unique(), payload: 1, traceId: 'request-1' }] });
        assert.equal(answer.status, 201, answer.text);
        assert.match(answer.headers['queen-warning'], /traceId/);
    });

    it('is not a trace id of OpenTelemetry, which comes back as a UUID', async () => {
        const queue = unique(), item = { queue, payload: 1, traceId: '4bf92f3577b34da6a3ce929d0e0e4736' };
        await post('push', { items: [item] });
        await post('transaction', { operations: [{ type: 'push', ...item }] });
        const { messages } = (await c.queen.pop(queue, { batch: 2 })).json;
        assert.deepEqual(messages.map(({ traceId }) => traceId), Array(2).fill('4bf92f35-77b3-4da6-a3ce-929d0e0e4736'));
    });

    it('is not a delay of 0 in an ack of completed', async () => {
        const { message: { transactionId, partitionId, leaseId, consumerGroup } } = await leased();
        const answer = await send('POST', 'ack', { transactionId, partitionId, leaseId, consumerGroup, status: 'completed', delaySeconds: 0 });
        assert.equal(answer.json[0]?.success, true, answer.text);
    });

    it('gets no warning that it was ignored', async () => {
        const answer = await post('push', { items: [{ queue: unique(), payload: 1, transaction_id: 'a' }] });
        assert.deepEqual([answer.status, answer.headers['queen-warning']], [400, undefined]);
    });

    it('includes an unknown status only under strict handling', async () => {
        const ack = { ...(await leased()).ack, status: 'done' };
        for (const [path, body] of [
            ['ack', { ...ack, consumerGroup: 'g' }], ['ack/batch', { consumerGroup: 'g', acknowledgments: [ack] }],
            ['transaction', { operations: [{ type: 'ack', ...ack, consumerGroup: 'g' }] }],
        ]) assertRefused(await post(path, body, { Prefer: 'handling=strict' }), /done.*completed, failed/, path);
        const answer = await post('ack', { ...ack, consumerGroup: 'g' });
        assert.equal(answer.json[0].success, true);
        assert.match(answer.headers['queen-warning'], /counts as failed/);
    });

    it('is refused in maintenance, and is not spooled', async (t) => {
        const { queue } = await leased();
        t.after(() => post('system/maintenance', { enabled: false }));
        await post('system/maintenance', { enabled: true });
        for (const more of [{ transaction_id: 'c' }, { uniqueKey: 'k', partition: 'p' }, { uniqueKey: 'k' }]) {
            assertRefused(await post('push', { items: [{ queue, payload: 1, ...more }] }), /transactionId|uniqueKey/, JSON.stringify(more));
        }
    });
});
