// When a Node worker sends its definitions again, and in which batches. The test controls the clock.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { QueenError } from '../../app/clients/node/errors.mjs';
import { toJson } from '../../app/clients/node/http/json.mjs';
import { Definitions } from '../../app/clients/node/worker/definitions.mjs';

const tasksOf = (count) => Array.from({ length: count }, (_, n) => ({ queue: `q${n}`, definition: {} }));
const refusal = (status, code) => new QueenError(status, JSON.stringify({ error: 'refused', code }));

/* A request fails with what host.failure(route, queues) returns. */
function setUp(t) {
    const host = { nowMs: 0, requests: [], failure: () => null, warn() {} };
    t.mock.method(performance, 'now', () => host.nowMs);
    host.request = async (_method, route, body) => {
        const queues = Object.keys(JSON.parse(toJson(body)).queues);
        host.requests.push([route, queues.length]);
        const error = host.failure(route, queues);
        if (error) throw error;
        return { queues: {}, changes: [], warnings: [] };
    };
    return { host, definitions: new Definitions(host, 'w') };
}

it('sends all definitions after 30 seconds to a broker that has forgotten them, until that succeeds', async (t) => {
    const { host, definitions } = setUp(t);
    await definitions.sendFirst(tasksOf(2));
    host.failure = () => refusal(503, 'timeout');
    for (; host.nowMs < 50_000; host.nowMs += 10_000) await definitions.answer(undefined);
    host.failure = () => null;
    for (; host.nowMs < 200_000; host.nowMs += 10_000) await definitions.answer([]);
    await definitions.answer(['q1']);
    assert.deepEqual(host.requests, [
        ['workers/w/definitions?uptimeMs=0', 2],
        ['workers/w/definitions?uptimeMs=30000', 2],
        ['workers/w/definitions?uptimeMs=60000', 2],
        ['workers/w/definitions?uptimeMs=200000', 1],
    ]);
});

it('finds the tasks at fault in few requests', async (t) => {
    const { host, definitions } = setUp(t);
    const tasks = tasksOf(200);
    tasks[150].definition.circle = tasks[150];
    host.failure = (_route, queues) => queues.includes('q7') && refusal(503, 'encryption_key_missing');
    const { problems } = await definitions.sendFirst(tasks);
    assert.deepEqual([...problems.keys()], ['q7', 'q150']);
    assert.ok(host.requests.length < 30);
});

it('keeps its batches in an outage, but shrinks them after a timeout', async (t) => {
    const { host, definitions } = setUp(t);
    for (const tookMs of [0, 25_000]) {
        host.failure = () => {
            host.nowMs += tookMs;
            return refusal(503, 'timeout');
        };
        await definitions.sendFirst(tasksOf(200));
    }
    assert.deepEqual(host.requests.map(([, size]) => size), [100, 100, 100, 50, 25, 12, 10, 3]);
});
