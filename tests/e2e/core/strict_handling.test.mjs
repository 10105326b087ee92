// Prefer: handling=strict makes ignored input a 400, before anything is changed.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import { before, describe, it } from 'node:test';
import YAML from 'yaml';
import { checkout } from '../../lib/instance.mjs';
import { unique, useQueen } from '../../lib/queen.mjs';
import { ack, byQueue, byTenant, caller, methodOf, onlyReads, populate, snapshot } from '../../lib/tenant_routes.mjs';

const STRICT = { Prefer: 'handling=strict' };
const SWITCHES = {
    'POST api/v1/system/maintenance': { enabled: false },
    'POST api/v1/system/maintenance/pop': { enabled: false },
    'POST api/v1/system/kv-timers': { kv: true },
    'POST api/v1/system/suspensions': { tenant: '7c9e6679-7425-40de-944b-e07fc1f90ae7', suspended: true },
};
const REQUESTS = {
    ...byQueue,
    ...byTenant,
    'POST api/v1/ack/batch': (w) => [['/api/v1/ack/batch', ([r]) => r.success, { consumerGroup: 'g', acknowledgments: [ack(w, { consumerGroup: null })] }]],
};
// The members of these are the user's own.
const DATA = ['payload', 'value', 'data', 'headers'];

const { paths } = YAML.parse(fs.readFileSync(`${checkout}/docs/openapi.yaml`, 'utf8'));
const routes = Object.entries(paths).flatMap(([path, methods]) => Object.keys(methods).map((method) => (
    { path, route: `${method.toUpperCase()} ${path.slice(1).replace('{key}', '*').replace(/\{\w+\}/g, ':')}` })));

/** Copies of a value, each with the field colour in one of its objects. */
function withColour(value) {
    if (value === null || typeof value !== 'object') return [];
    if (Array.isArray(value)) return value.flatMap((element, at) => withColour(element).map((copy) => Object.assign([...value], { [at]: copy })));
    const inner = Object.entries(value).filter(([key]) => !DATA.includes(key));
    return [{ ...value, colour: 'red' }, ...inner.flatMap(([key, member]) => withColour(member).map((copy) => ({ ...value, [key]: copy })))];
}

function assertRefused(answer, pattern, label = '') {
    assert.equal(answer.status, 400, `${label}: ${answer.text}`);
    assert.match(answer.text, pattern, label);
}

describe('strict handling', () => {
    const c = useQueen({ workers: 1, env: { QUEEN_TENANCY_HEADER: 'true', QUEEN_CORS_ORIGINS: 'https://app.example' } });
    const post = (path, body) => c.queen.post(`/api/v1/${path}`, body, { headers: STRICT });
    const strictCaller = async (headers) => ({ ...await populate(caller(c.queen, headers)), ...caller(c.queen, { ...headers, ...STRICT }) });
    let operator;

    before(async () => {
        operator = await strictCaller({});
    });

    // Each route that changes something has a tenant of its own.
    describe('on every route', { concurrency: 12 }, () => {
        for (const { route, path } of routes) {
            it(route, async () => {
                const requests = REQUESTS[route], method = methodOf(route);
                const changes = requests !== undefined && !onlyReads(route);
                const w = changes ? await strictCaller({ 'x-queen-tenant': randomUUID() }) : operator;
                const state = changes && await snapshot(w);
                const cases = requests?.(w) ?? [[path, null, SWITCHES[route]]];
                // These need authentication; client_tokens.test.mjs and blocks.test.mjs send them an unknown field.
                if (['POST api/v1/tokens', 'POST api/v1/blocks'].includes(route)) return assert.equal((await w.send(method, path, cases[0][2])).status, 409);
                for (const [target, , body] of cases) {
                    assertRefused(await w.send(method, `${target}${target.includes('?') ? '&' : '?'}colour=red`, body), /colour|query/, target);
                    if (body === undefined) assertRefused(await w.send(method, target, { colour: 'red' }), /colour|body/, target);
                    for (const copy of withColour(body)) assertRefused(await w.send(method, target, copy), /colour/, JSON.stringify(copy));
                }
                if (changes) assert.deepEqual(await snapshot(w), state);

                // A request that draws no warning is served as without the header.
                const [target, expected, body] = cases[0];
                const answer = await w.send(method, target, body);
                assert.equal(answer.headers['preference-applied'], 'handling=strict');
                if (route === 'POST api/v1/jobs/:/:/progress') return assertRefused(answer, /progress was ignored/); // the message is no job
                if (route === 'POST api/v1/queues/:/truncate') return assertRefused(answer, /not_ordered/); // the queue is a job queue
                assert.ok(answer.status < 300 || answer.status === 409, answer.text);
                if (changes) assert.ok(typeof expected === 'string' ? answer.text.includes(expected) : expected(answer.json), answer.text);
            });
        }
    });

    it('reads the header as RFC 7240 does', async () => {
        const outcome = async (Prefer) => {
            const answer = await c.queen.get('/status?colour=red', { headers: { Prefer } });
            return [Prefer, answer.status, answer.headers['preference-applied']];
        };
        for (const header of [
            'HANDLING=Strict', 'handling="strict"', 'handling = "str\\ict" ; why=tests', 'respond-async, wait=10,handling=strict',
            ',, note="a\\",handling=lenient", handling=strict', 'handling=strict, handling=lenient',
        ]) assert.deepEqual(await outcome(header), [header, 400, 'handling=strict']);
        for (const header of [
            'handling=lenient', 'handling=lenient, handling=strict', 'handling', 'handling=strictly', 'handling="strict', 'handling="strictly"',
            'x-handling=strict', 'wait=1; handling=strict', 'note="a, handling=strict"', '"\\',
        ]) assert.deepEqual(await outcome(header), [header, 200, undefined]);
    });

    it('passes a CORS preflight', async () => {
        const headers = { Origin: 'https://app.example', 'Access-Control-Request-Method': 'POST', 'Access-Control-Request-Headers': 'prefer' };
        assert.match((await c.queen.request('OPTIONS', '/api/v1/push', { headers })).headers['access-control-allow-headers'], /Prefer/);
    });

    it('refuses a known field that would be ignored, but not a value that is adjusted', async () => {
        const queue = unique(), item = { queue, payload: 1 };
        for (const more of [{ traceId: 'x' }, { headers: 5 }, { uniqueKey: 'k', partition: 'p' }, { transaction_id: 'a' }]) {
            const name = new RegExp(Object.keys(more)[0]);
            assertRefused(await post('push', { items: [item, { ...item, ...more }] }), name);
            assertRefused(await post('transaction', { operations: [{ type: 'push', items: [item, { ...item, ...more }] }] }), name);
        }
        await c.queen.nothing(queue);
        assert.equal((await post('push', { items: [{ ...item, transactionId: 'a', colour: null }] })).status, 201);
        const pop = (search) => c.queen.get(`/api/v1/pop/queue/${queue}?${search}`, { headers: STRICT });
        assertRefused(await pop('batch=1&batch=2'), /batch/);
        assertRefused(await pop('wait=true&group=g'), /group/);
        assertRefused(await pop(`${'batch=1&'.repeat(64)}colour=red`), /colour/);
        const answer = await pop('batch=20000');
        assert.match(answer.headers['queen-warning'], /lowered/);
        assert.equal(answer.json.messages.length, 1);
    });

    it('refuses a field of another operation', async () => {
        const ns = unique(), key = { ns, key: 'k' };
        assertRefused(await post('kv', [{ op: 'put', ...key, value: 1, forever: true, max: 5 }]), /max does not apply/);
        assertRefused(await post('transaction', { kv: [{ op: 'get', ...key, expect: 1 }] }), /expect does not apply/);
        assertRefused(await post('timers', [{ op: 'cancel', queue: ns, timerKey: 'k', partition: 'p' }]), /partition does not apply/);
        const lock = { name: ns, owner: 'me' };
        const [{ token }] = (await post('locks', [{ op: 'acquire', ...lock, ttlSeconds: 60 }])).json.results;
        for (const [path, operation] of [
            ['kv', { op: 'incr', ...key, delta: 1, min: 0, max: 5, ttlSeconds: 60, required: true }], ['kv', { op: 'getPrefix', ns, prefix: 'k', after: 'a', limit: 1, keysOnly: true }],
            ['locks', { op: 'renew', ...lock, token, ttlSeconds: 60 }], ['locks', { op: 'get', name: ns }], ['locks', { op: 'release', name: ns, token }],
        ]) {
            const answer = await post(path, [operation]);
            assert.equal(answer.status, 200, answer.text);
        }
        assertRefused(await post('ack', { transactionId: 'a', partitionId: randomUUID(), offset: 'x' }), /offset/);
    });

    it('accepts the offset of a message, unless it is no offset', async () => {
        const queue = unique();
        await c.queen.push(queue, ['a']);
        const [{ partitionId, leaseId, offset }] = (await c.queen.pop(queue)).json.messages;
        const path = `messages/${partitionId}/a`;
        for (const bad of ['x', -5]) assertRefused(await post(`${path}/dlq?offset=${bad}`, {}), /offset/);
        assert.equal((await c.queen.get(`/api/v1/${path}?offset=${offset}`, { headers: STRICT })).status, 200);
        assert.equal((await post('ack', { transactionId: 'a', partitionId, leaseId, offset })).json[0].success, true);
    });

    it('serves a request that gets only a note', async () => {
        const from = unique(), reader = unique();
        await c.queen.push(from, ['a']);
        await c.queen.configure(reader, { from, start: 'all' });
        await c.queen.take(reader, ['a'], {}, { waitMs: 30000 });
        const noted = await post(`consumer-groups/__QUEEN_READER__:${reader}/queues/${from}/seek`, { timestamp: '2020-01-01T00:00:00Z' });
        assert.deepEqual([noted.status, noted.headers['queen-warning'].slice(0, 5)], [200, 'note:']);
    });

    it('refuses behind more warnings than an answer has', async () => {
        const queues = Array.from({ length: 12 }, (_, i) => ({ queue: unique(), batch: 20000 + i }));
        const answer = await post('pop/queues?colour=red', { queues });
        assertRefused(answer, /colour/);
        assert.equal(answer.json.code, 'ignored_input');
    });

    it('acks nothing if the pop of next has an unknown field', async () => {
        const w = await strictCaller({ 'x-queen-tenant': randomUUID() }), state = await snapshot(w);
        const acknowledgments = [ack(w, { consumerGroup: null })];
        const send = (next) => w.send('POST', '/api/v1/ack/batch', { consumerGroup: 'g', acknowledgments, next });
        assertRefused(await send({ queue: w.queue, colour: 'red' }), /colour/);
        assert.deepEqual(await snapshot(w), state);
        assert.equal((await send({ queue: w.queue })).json.next.messages.length, 1);
    });

    it('undoes a configure call with an option that was not applied', async () => {
        const queue = unique(), exists = async () => (await c.queen.get(`/api/v1/resources/queues/${queue}`)).status === 200;
        for (const options of [{ colour: 5 }, { ttl: 5 }]) {
            for (const body of [{ queue, options }, { queue, ...options }]) {
                const answer = await post('configure', body);
                assertRefused(answer, new RegExp(Object.keys(options)[0]));
                assert.equal(answer.json.code, 'ignored_input');
            }
        }
        assert.equal(await exists(), false);
        const profiled = unique(), defaults = { leaseTime: 300, retryLimit: 3, priority: 0, delayedProcessing: 0, windowBuffer: 0, maxSize: 0, retentionSeconds: 0, completedRetentionSeconds: 0, encryptionEnabled: false };
        await c.queen.configure(profiled, { profile: 'jobs', retryLimit: 7 });
        assertRefused(await post('configure', { queue: profiled, options: defaults }), / stays /);
        assert.equal((await post('configure', { queue, options: { leaseTime: 0, protected: true } })).status, 200);
        assertRefused(await post('configure', { queue, options: { leaseTime: 9 } }), /protected.*leaseTime/);
    });
});
