// Does the flood account for every request? Against a server whose every answer is known.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import { json } from 'node:stream/consumers';
import test from 'node:test';
import { until } from '../lib/wait.mjs';
import { asArguments, generate } from './measure.mjs';

const NONE = { skipped: 0, served: 0, refused: 0, retry_after: 0, timed_out: 0, failed: 0 };
const AT_ONCE = 1e9; // a rate at which all requests are due before the first is sent

/** answer(request number, request, response). Resolves to the generator's counts; `seen` has the server's. */
async function flood(t, options, answer) {
  const seen = { requests: 0, connections: 0 };
  const server = http.createServer((request, response) => answer(seen.requests++, request, response));
  server.on('connection', () => seen.connections++);
  t.after(() => {
    server.close();
    server.closeAllConnections();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const report = await generate(asArguments({ port: server.address().port, scenario: 'flood', warmup: 0, seconds: 600, timeout: 600_000, ...options }));
  const { lag_ms, ...counts } = report.flood;
  return { counts, seen, report };
}

const commit = (response, success = true) => response.end(JSON.stringify({ success }));

test('each kind of answer has its own count', async (t) => {
  const answers = [
    (response) => commit(response),
    (response) => commit(response, false),
    (response) => response.writeHead(429, { 'Retry-After': 1 }).end('{}'),
    (response) => response.writeHead(429).end('{}'),
    (response) => response.writeHead(503, { 'Retry-After': 1 }).end('{}'),
    (response) => response.destroy(),
    (response) => commit(response.setHeader('Connection', 'close')),
  ];
  for (const loop of [{ connections: 1 }, { connections: 70, rate: 2000 }]) {
    const { counts, report } = await flood(t, { ...loop, expect: 70 }, (n, request, response) => json(request).then(() => answers[n % 7](response)));
    assert.deepEqual(counts, { ...NONE, offered: 70, sent: 70, served: 20, refused: 20, retry_after: 10, failed: 30 });
    assert.ok(report.served.max_ms > 0 && report.refused.max_ms > 0);
  }
});

test('an open loop does not wait for answers', async (t) => {
  const held = [];
  const { counts } = await flood(t, { connections: 50, rate: 1000, expect: 50 }, (n, request, response) => {
    if (held.push(response) === 50) held.forEach((each) => commit(each));
  });
  assert.deepEqual(counts, { ...NONE, offered: 50, sent: 50, served: 50 });
});

test('a request that finds no free connection counts as skipped, not as sent', async (t) => {
  const { counts, seen } = await flood(t, { connections: 3, rate: AT_ONCE, expect: 10 }, (n, request, response) => commit(response));
  assert.deepEqual(counts, { ...NONE, offered: 10, sent: 3, skipped: 7, served: 3 });
  assert.equal(seen.requests, 3);
});

test('a client that times out leaves its connection', async (t) => {
  const { counts, seen } = await flood(t, { connections: 1, expect: 3, timeout: 20 }, () => {});
  assert.deepEqual(counts, { ...NONE, offered: 3, sent: 3, timed_out: 3 });
  await until(() => seen.connections === 3, 'a connection for each request');
});

test('large bodies arrive whole and with their tenant, also after an answer that did not wait for one', async (t) => {
  const arrived = [];
  const options = { load: 'push', tenant: 'a', connections: 1, expect: 4, partitions: 4, messages: 100, payload: 150_000 };
  const { counts } = await flood(t, options, async (n, request, response) => {
    if (n === 1) return response.writeHead(429, { 'Content-Length': 2 }).write('{}'); // without end(), the body stays unread
    const { items } = await json(request);
    arrived.push([request.headers['x-queen-tenant'], items[0].partition, items.at(-1).payload.f.length]);
    response.writeHead(201).end(JSON.stringify(items.map(() => ({ status: 'queued' }))));
  });
  assert.deepEqual(counts, { ...NONE, offered: 4, sent: 4, served: 3, refused: 1 });
  assert.deepEqual(arrived, ['p0', 'p2', 'p3'].map((partition) => ['a', partition, 150_000]));
});
