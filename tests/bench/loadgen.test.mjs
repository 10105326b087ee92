// Is the load generator's own account right? Against a server whose every answer is known.
import assert from 'node:assert/strict';
import http from 'node:http';
import test from 'node:test';
import { asArguments, generate } from './measure.mjs';

/* answer(request number, response, messages or entries of the body, request) */
async function against(answer, options) {
    let requests = 0;
    const server = http.createServer((request, response) => {
        let body = '';
        request.on('data', (part) => (body += part));
        request.on('end', () => {
            const { items, Entries } = JSON.parse(body || '{}');
            answer(requests++, response, items ?? Entries ?? [], request);
        });
    });
    await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
    try {
        const load = await generate(asArguments({ port: server.address().port, scenario: 'push', warmup: 0, ...options }));
        return { load, requests };
    } finally {
        server.closeAllConnections();
        server.close();
    }
}

const stored = (response, items, status = 'queued') => {
    response.statusCode = 201;
    response.end(JSON.stringify(items.map((_, index) => ({ index, status }))));
};

test('an open loop counts what a stall of the server makes late, not only the requests that hang in it', async () => {
    const stall = { from: Date.now() + 500, ms: 2000 };
    const { load } = await against((n, response, items) => {
        const left = stall.from + stall.ms - Date.now();
        setTimeout(() => stored(response, items), left > 0 && left < stall.ms ? left : 0);
    }, { connections: 10, rate: 200, seconds: 3 });
    assert.equal(load.loadgen.errors, 0);
    // Two thirds of all requests were due in the stall; only 10 were on their way in it.
    assert.ok(load.push.p50_ms > 200, `p50 ${load.push.p50_ms}`);
    assert.ok(load.push.p99_ms > 1800, `p99 ${load.push.p99_ms}`);
});

test('refused, failed and cut-off requests are errors, and their messages are not counted', async () => {
    const { load, requests } = await against((n, response, items) => {
        if (n % 10 === 3) response.destroy();
        else if (n % 10 === 5) response.writeHead(503).end('{"error":"unavailable"}');
        else stored(response, items, n % 10 === 7 ? 'failed' : 'queued');
    }, { connections: 1, messages: 5, seconds: 1 });
    const failed = [3, 5, 7].reduce((sum, digit) => sum + Math.ceil((requests - digit) / 10), 0);
    assert.ok(requests > 10);
    assert.deepEqual([load.loadgen.errors, load.loadgen.pushed], [failed, 5 * (requests - failed)]);
});

/* Longer than the runs that use it. A later answer could not fail their tests. */
const AFTER_THE_END_MS = 1500;

test('a run waits for its last pushes and counts them, but leaves its parked polls', async () => {
    let pushes = 0;
    const { load } = await against((n, response, items, { method }) => {
        if (method === 'GET') return;
        pushes++;
        setTimeout(() => stored(response, items), AFTER_THE_END_MS);
    }, { scenario: 'cycle', connections: 7, messages: 3, seconds: 1 });
    assert.deepEqual([pushes, load.loadgen.pushed, load.push], [7, 21, undefined]);
});

test('a run waits for its last transactions, and counts their pushes and acks', async () => {
    const popped = JSON.stringify({ messages: [{ transactionId: 'a', data: { t: 1, f: '' }, partitionId: 'p', leaseId: 'l' }] });
    let transactions = 0;
    const { load } = await against((n, response, items, { method }) => {
        if (method === 'GET') return response.end(popped);
        transactions++;
        setTimeout(() => response.end('{"success":true}'), AFTER_THE_END_MS);
    }, { scenario: 'step', connections: 7, batch: 1, seconds: 1 });
    assert.deepEqual([load.loadgen.pushed, load.loadgen.acked], [transactions, transactions]);
});

test('a run with --expect ends with exactly that many messages', async () => {
    const seen = new Set();
    const { load, requests } = await against((n, response, items) => {
        for (const item of items) seen.add(item.transactionId);
        stored(response, items);
    }, { connections: 7, messages: 10, expect: 1000, seconds: 30 });
    assert.equal(requests, 100);
    assert.equal(load.loadgen.pushed, 1000);
    assert.equal(seen.size, 1000);
    assert.ok(load.loadgen.seconds < 10);
});

test('an SQS send counts only if every entry was stored, and carries the given headers', async () => {
    const seen = new Set();
    const { load, requests } = await against((n, response, entries, { headers }) => {
        seen.add([headers['x-amz-target'], headers.authorization, JSON.parse(entries[9].MessageBody).f.length].join());
        const Successful = entries.slice(n === 0 ? 1 : 0).map(({ Id }) => ({ Id, MessageId: Id }));
        response.end(JSON.stringify({ Successful, Failed: [] }));
    }, { scenario: 'sqs-send', headers: 'Authorization: signed\r\n', connections: 1, messages: 10, seconds: 2 });
    assert.deepEqual([...seen], ['AmazonSQS.SendMessageBatch,signed,100']);
    assert.equal(load.loadgen.errors, 1);
    assert.equal(load.loadgen.pushed, 10 * (requests - 1));
});

test('an early empty SQS receive and a failed delete are errors', async () => {
    const received = { Messages: [{ ReceiptHandle: 'a' }, { ReceiptHandle: 'b' }] }, handles = [];
    const answers = [{}, received, { Successful: [{ Id: 'm0' }], Failed: [{ Id: 'm1', SenderFault: true }] }, received, { Successful: [{ Id: 'm0' }, { Id: 'm1' }] }];
    const { load, requests } = await against((n, response, entries) => {
        handles.push(...entries.map(({ ReceiptHandle }) => ReceiptHandle));
        response.end(JSON.stringify(answers[n]));
    }, { scenario: 'sqs-drain', connections: 1, batch: 10, expect: 2, seconds: 30 });
    assert.deepEqual([requests, load.loadgen.errors, load.loadgen.acked, handles.join('')], [5, 2, 2, 'abab']);
});

test('a run leaves a parked SQS receive', async () => {
    const { load } = await against(() => {}, { scenario: 'sqs-drain', connections: 1, batch: 10, seconds: 1 });
    assert.equal(load.loadgen.errors, 0);
});
