// docs/openapi.yaml: it is valid, it matches the route table, and real requests and answers fit it.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import { before, describe, it } from 'node:test';
import { Validator } from '@seriousme/openapi-schema-validator';
import Ajv from 'ajv/dist/2020.js';
import addFormats from 'ajv-formats';
import YAML from 'yaml';
import { checkout } from '../../lib/instance.mjs';
import { addSeriesPoints } from '../../lib/internals/series.mjs';
import { useQueen } from '../../lib/queen.mjs';
import { ack, byQueue, byTenant, caller, item, methodOf, onlyReads, populate, put } from '../../lib/tenant_routes.mjs';

const read = (file) => fs.readFileSync(`${checkout}/${file}`, 'utf8');
const document = YAML.parse(read('docs/openapi.yaml'));

// Ajv compiles each schema object once, so all references to a part share one copy.
const referenced = {};

/* Resolves references, and closes each object so that an undocumented field fails the test. */
function strict(node) {
    if (Array.isArray(node)) return node.map(strict);
    if (node === null || typeof node !== 'object') return node;
    if (node.$ref) return referenced[node.$ref] ??= strict(node.$ref.split('/').slice(1).reduce((parent, key) => parent[key], document));
    const copy = Object.fromEntries(Object.entries(node).map(([key, value]) => [key, strict(value)]));
    return node.properties ? { additionalProperties: false, ...copy } : copy;
}

const operations = Object.entries(strict(document.paths)).flatMap(([path, methods]) => Object.entries(methods).map(([method, operation]) => ({
    parameters: [], ...operation, path,
    route: `${method.toUpperCase()} ${path.slice(1).replace('{key}', '*').replace(/\{\w+\}/g, ':')}`,
    matcher: new RegExp(`^${method} ${path.replace(/\{\w+\}/g, '[^/]+')}$`, 'i'),
})));
const namesIn = (operation, place) => operation.parameters.filter((p) => p.in === place).map((p) => p.name);

const ajv = addFormats(new Ajv({ allowUnionTypes: true, allErrors: true, code: { optimize: false } }));
function assertFits(schema, value, label) {
    assert.ok(ajv.validate(schema, value), `${label}: ${JSON.stringify(ajv.errors?.map((e) => [e.instancePath, e.message, e.params]))}`);
}

function assertDescribed(method, target, body, answer) {
    const url = new URL(target, 'http://localhost');
    const operation = operations.find((o) => o.matcher.test(`${method} ${url.pathname}`));
    if (answer.status < 300) {
        for (const name of url.searchParams.keys()) assert.ok(namesIn(operation, 'query').includes(name), `${operation.route}: ${name}`);
        const given = body && JSON.parse(body, (_, value) => value ?? undefined); // null counts as absent
        if (given) assertFits(operation.requestBody.content['application/json'].schema, given, `request of ${operation.route}`);
    }
    const response = operation.responses[answer.status] ?? (answer.status >= 400 && operation.responses.default);
    assert.ok(response, `${operation.route} answered ${answer.status}`);
    const type = answer.headers['content-type']?.split(';')[0];
    assert.deepEqual(Object.keys(response.content ?? {}), type ? [type] : []);
    if (type) assertFits(response.content[type].schema, type === 'text/plain' ? answer.text : answer.json, `answer of ${operation.route}`);
}

const SWITCHES = {
    'POST api/v1/system/maintenance': { enabled: false },
    'POST api/v1/system/maintenance/pop': { enabled: false },
    'POST api/v1/system/kv-timers': { kv: true },
    'POST api/v1/system/suspensions': { tenant: '7c9e6679-7425-40de-944b-e07fc1f90ae7', suspended: true },
};

describe('the OpenAPI document', () => {
    const c = useQueen({ workers: 1, env: { QUEEN_TENANCY_HEADER: 'true' } });
    const checked = {
        async request(method, target, options) {
            const answer = await c.queen.request(method, target, options);
            assertDescribed(method, target, options.body, answer);
            return answer;
        },
    };
    const tenant = () => populate(caller(checked, { 'x-queen-tenant': randomUUID() }));
    let operator;

    before(async () => {
        operator = await populate(caller(checked, {}));
        await addSeriesPoints(c.instance);
    });

    it('is valid OpenAPI 3.1', async () => {
        const validator = new Validator();
        assert.deepEqual(await validator.validate(structuredClone(document)), { valid: true });
        assert.equal(validator.version, '3.1');
        assert.equal(new Set(operations.map((o) => o.operationId)).size, operations.length);
        for (const o of operations) assert.deepEqual(namesIn(o, 'path'), o.path.match(/(?<=\{)\w+/g) ?? [], o.route);
    });

    it('has the routes and access levels of the route table', () => {
        const table = [...read('app/worker/routes.c').matchAll(/"([A-Z]+)",\s*"([^"]*)",\s*ACCESS_(\w+)/g)]
            .map(([, method, path, access]) => `${method} ${path} ${access.toLowerCase().replace('_', '-')}`);
        assert.deepEqual(operations.map((o) => `${o.route} ${o['x-access']}`).sort(), table.sort());
    });

    for (const { route, path } of operations) {
        it(route, async () => {
            const requests = byQueue[route] ?? byTenant[route];
            const w = requests && !onlyReads(route) ? await tenant() : operator;
            for (const [target, , body] of requests?.(w) ?? [[path, null, SWITCHES[route]]]) {
                const { status, text } = await w.send(methodOf(route), target, body);
                if (route === 'POST api/v1/queues/:/truncate') assert.match(text, /not_ordered/); // it is a job queue; the readers' case below succeeds
                else assert.ok(status < 300 || status === 409, text);
            }
        });
    }

    it('describes optional forms, empty answers and errors', async () => {
        const w = await tenant();
        const { queue } = w;
        const control = { maxSize: 1, retryScope: 'message', retryBackoff: 2, retryDelayMax: 9, maxDeliveries: 3 };
        for (const [status, request, body] of [
            [201, 'POST push', { items: [{ ...item(w, 'rich'), headers: { a: 'b' }, traceId: randomUUID() }] }],
            [200, 'POST fetch', { entries: [{ queue, partition: w.mark, offset: 3 }, { queue: 'none', offset: 0 }] }],
            [200, 'GET messages'], [200, `GET messages/${w.partitionId}/rich`],
            [200, `GET pop/queue/${queue}?consumerGroup=a&autopilot=true&commitOnDelivery=true`],
            [200, `GET pop/queue/${queue}?consumerGroup=b&conflation=true`], [200, `GET pop/queue/${queue}?consumerGroup=b&conflation=false`],
            [204, 'GET pop/queue/empty'], [200, 'GET resources/queues/empty'], [200, 'GET status/queues/empty'],
            [200, 'POST ack', ack(w, { answer: 'counts' })], [200, 'POST ack', ack(w, { leaseId: randomUUID() })],
            [200, `POST messages/${w.partitionId}/next/dlq`, { consumerGroup: 'g' }],
            [200, `POST lease/${w.leaseId}/extend`, {}],
            [200, 'POST transaction', { kv: [put(w)], positions: [{ queue, consumerGroup: 'g', offset: 0, metadata: 'm' }] }],
            [200, 'GET consumer-groups/g'], [200, 'GET consumer-groups?count=true'], [200, 'GET resources/queues?count=true'],
            [200, `POST consumer-groups/g/queues/${queue}/seek`, { timestamp: '2020-01-01', dryRun: true }],
            [200, `POST consumer-groups/g/queues/${queue}/partitions/${w.mark}/seek`, { timestamp: '2020-01-01', dryRun: true }],
            [200, 'POST locks', [{ op: 'get', name: 'lock' }, { op: 'renew', name: 'other', token: 1, ttlSeconds: 1 }]],
            [200, `GET timers/${queue}?mode=count&prefix=t`], [200, 'GET kv/ns/none'],
            [200, 'POST configure', { queue, options: control }], [200, `GET resources/queues/${queue}`],
            [400, 'POST push', {}], [400, 'POST locks', {}], [403, 'GET status'], [404, 'GET resources/queues/none'],
        ]) {
            const [method, target] = request.split(' ');
            const answer = await w.send(method, `/api/v1/${target}`, body);
            assert.equal(answer.status, status, `${request}: ${answer.text}`);
        }
    });

    it('describes reading queues', async () => {
        const w = await tenant();
        const queue = 'source';
        const options = { from: [{ queue, where: [['data', 'exists']] }], where: 'data = 1', partitionBy: 'data.id', start: 'all' };
        const place = 'consumer-groups/__QUEEN_READER__:reader';
        for (const [status, request, shows, body] of [
            [200, 'POST configure', 'configured', { queue }],
            [200, 'POST configure', '"route"', { queue: 'reader', options }], [200, 'GET export', 'partitionBy'],
            [400, 'POST configure', 'route_loop', { queue, options: { from: 'reader' } }],
            [409, `POST queues/${queue}/erase`, 'has_readers', { partition: 'p' }],
            [200, `POST queues/${queue}/erase`, '"reasons"', { partition: 'p', force: true }],
            [201, 'POST push', 'queued', { items: [{ queue, partition: 'p', payload: 1 }] }],
            [200, `POST queues/${queue}/truncate`, '"deleted"', { partition: 'p', beforeOffset: 1, force: true }],
            [409, `POST queues/${queue}/truncate`, 'partition_replaced', { partition: 'p', beforeOffset: 1, partitionId: '00000000-0000-4000-8000-000000000001' }],
            [409, `DELETE ${place}`, 'reading queue'], [409, `DELETE ${place}/queues/${queue}`, 'reading queue'],
            [409, `DELETE resources/queues/${queue}`, 'has_readers'], [200, `DELETE resources/queues/${queue}?force=true`, 'deleted'],
        ]) {
            const [method, target] = request.split(' ');
            const answer = await w.send(method, `/api/v1/${target}`, body);
            assert.deepEqual([answer.status, answer.text.includes(shows)], [status, true], `${request}: ${answer.text}`);
        }
    });

    it('describes pauses, limits and the state of failing work', async () => {
        const w = await tenant();
        const { queue } = w;
        const group = `consumer-groups/g/queues/${queue}`;
        const [pop, why] = [`GET pop/queue/${queue}?consumerGroup=g&batch=1&leaseSeconds=900`, `GET resources/queues/${queue}/why`];
        const endLease = `POST ${group}/partitions/${w.mark}/end-lease`;
        const limits = { paused: true, maxConcurrency: 1, rateLimit: { messages: 1, perSeconds: 3600 }, maxDeliveries: 5, maxSize: 1 };
        for (const [request, shows, body] of [
            ['POST ack', '"success":true', ack(w, { status: 'failed', error: 'declined' })],
            [`GET messages/${w.partitionId}/held`, 'lastErrors'], [why, 'declined'],
            [pop, 'held'], [endLease, 'ended'], [pop, 'held'], [endLease, 'ended'], [pop, 'held'], [`${why}?deleteMetadata=false`, 'headOnly'],
            [`POST messages/${w.partitionId}/held/dlq`, 'leaseEnded', { consumerGroup: 'g', endLease: true }],
            [`GET pop/queue/${queue}?consumerGroup=h&subscriptionMode=all`, 'dead'], [`POST dlq/${w.letterId}/replay`, 'otherGroups', {}],
            ['POST configure', 'rateLimit', { queue, options: limits }], ['POST configure', 'already exists', { queue, mode: 'create' }],
            [`POST ${group}/pause`, 'changed'], [`POST consumer-groups/new/queues/${queue}/pause`, 'changed'],
            [`POST consumer-groups/new/queues/${queue}/configure`, 'ownOptions', { options: { rateLimit: false } }],
            [`GET consumer-groups/new/queues/${queue}`, 'notSubscribed'], [`GET export?queue=${queue}`, 'groups'],
            ['GET resources/queues', 'rateLimit'], [`GET resources/queues/${queue}`, 'rateLimit'], [why, 'explanation'],
            ['GET consumer-groups', 'paused'], ['GET consumer-groups/g', 'paused'], ['GET consumer-groups/new', 'paused'],
        ]) {
            const [method, target] = request.split(' ');
            const { text } = await w.send(method, `/api/v1/${target}`, body);
            assert.ok(text.includes(shows), `${request}: ${text}`);
        }
    });
});
