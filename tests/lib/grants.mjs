// Callers whose tokens have grants.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { checkout } from './instance.mjs';
import { caller } from './tenant_routes.mjs';
import { sign } from './tokens.mjs';

export const V1 = '/api/v1';

export function withToken(c, token, headers) {
    const who = caller(c.queen, { authorization: `Bearer ${token}`, ...headers });
    const push = (...items) => who.send('POST', `${V1}/push`, { items: items.map((item) => ({ payload: 1, ...item })) });
    return { ...who, token, push };
}

export const withClaims = async (c, claims, headers) => withToken(c, await sign({ role: 'admin', ...claims }), headers);

export function assertRefusal(answer, status, code, pattern = /./) {
    assert.deepEqual([answer.status, answer.json.code], [status, code], answer.text);
    assert.match(answer.text, pattern);
}

export const assertDenied = (answer, pattern) => assertRefusal(answer, 403, 'scope_denied', pattern);

const COVERED = [
    'POST api/v1/push', 'GET api/v1/pop/queue/:/partition/:', 'GET api/v1/pop/queue/:', 'POST api/v1/pop/queues',
    'POST api/v1/ack', 'POST api/v1/ack/batch', 'POST api/v1/lease/:/extend', 'POST api/v1/transaction',
    'POST api/v1/kv', 'GET api/v1/kv/:/*', 'PUT api/v1/kv/:/*', 'DELETE api/v1/kv/:/*',
    'POST api/v1/timers', 'GET api/v1/timers/:', 'GET api/v1/timers/:/*', 'DELETE api/v1/timers/:/*',
    'POST api/v1/fetch', 'POST api/v1/fetch/offsets', 'POST api/v1/partitions/changed',
    'GET api/v1/resources/queues/:', 'GET api/v1/resources/queues/:/depth', 'GET api/v1/consumer-groups',
    'GET api/v1/jobs/:/:', 'POST api/v1/jobs/:/:/progress', 'POST api/v1/workers/:',
    'GET api/v1/whoami', 'POST api/v1/tokens', 'GET health',
];

/* A request for each row of the route table that is not listed above, so a new route is among them. */
export function uncoveredRequests() {
    const table = fs.readFileSync(`${checkout}/app/worker/routes.c`, 'utf8');
    const rows = [...table.matchAll(/"([A-Z]+)",\s*"([^"]*)",\s*ACCESS_/g)];
    assert.ok(rows.length > 100);
    return rows.filter(([, method, path]) => !COVERED.includes(`${method} ${path}`))
        .map(([, method, path]) => [method, `/${path.replace(/[:*]/g, 'x')}`, ['POST', 'PUT'].includes(method) ? {} : undefined]);
}
