// Times at the ends of the years 1 to 9999 come back as valid RFC 3339.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { deadLetters } from '../../lib/dead_letters.mjs';
import { query, unique, useQueen } from '../../lib/queen.mjs';

const FIRST = '0001-01-01T00:00:00.000000Z';
const LAST = '9999-12-31T23:59:59.000000Z';
const REWRITTEN = [
    ['9999-12-31T23:59:59-12:00', LAST],
    ['9999-12-31T23:59:59.9999999Z', '9999-12-31T23:59:59.999999Z'], // .NET's largest time, which PostgreSQL rounds up
    ['0001-01-01T00:00:00+14:00', FIRST],
    ['2026-03-01T24:00:00Z', '2026-03-02T00:00:00.000000Z'],
];
const SERIES = ['status', 'status/analytics', 'analytics/system-metrics', 'analytics/worker-metrics', 'analytics/queue-ops',
    'analytics/queue-parked-replicas', 'analytics/retention'];

describe('the range of times', () => {
    const c = useQueen();
    const ok = async (request) => {
        const answer = await request;
        assert.equal(answer.status, 200, answer.text);
        return answer.json;
    };
    const range = async (route, parameters) => {
        const json = await ok(c.queen.get(`/api/v1/${route}${query(parameters)}`));
        return json.timeRange ?? { from: json.from, to: json.to };
    };

    it('holds for the window of a time series', async () => {
        for (const route of SERIES) {
            for (const [sent, read] of REWRITTEN) assert.deepEqual(await range(route, { from: sent, to: sent }), { from: read, to: read }, route);
        }
    });

    it('holds for the default start of a window', async () => {
        for (const route of SERIES) assert.deepEqual(await range(route, { to: FIRST }), { from: FIRST, to: FIRST }, route);
    });

    it('includes the day of a date that ends it, except in a deletion, its count or a replay', async () => {
        for (const route of SERIES) {
            assert.deepEqual(await range(route, { from: '2026-03-29 Europe/Rome', to: '2026-03-29 Europe/Rome' }),
                { from: '2026-03-28T23:00:00.000000Z', to: '2026-03-29T21:59:59.999999Z' }, route);
        }
        const queue = unique();
        await deadLetters(c.queen, queue, ['a']);
        const day = (await ok(c.queen.dlq({ queue }))).messages[0].failedAt.slice(0, 10), days = { queue, from: '2020-01-01', to: day };
        for (const route of ['dlq', 'messages']) assert.equal((await ok(c.queen.get(`/api/v1/${route}${query(days)}`))).messages.length, 1, route);
        assert.equal((await ok(c.queen.get(`/api/v1/messages/search${query({ ...days, text: 'a' })}`))).messages.length, 1);
        const count = await c.queen.get(`/api/v1/dlq${query({ count: true, limit: 1, ...days })}`);
        const replay = await c.queen.post('/api/v1/dlq/replay', days);
        const purge = await c.queen.request('DELETE', `/api/v1/dlq${query(days)}`);
        assert.deepEqual([count.json.total, replay.json.replayed, purge.json.deleted], [0, 0, 0]);
        for (const { headers } of [count, replay, purge]) assert.match(headers['queen-warning'], new RegExp(`to was read as ${day}T00:00:00.*add a time of day`));
        await ok(c.queen.post('/api/v1/dlq/replay', { queue, to: '03/01/2026' })); // only a deletion refuses an ambiguous time
    });

    it('holds for a seek and a subscription', async () => {
        const queue = unique(), group = unique('g');
        await c.queen.push(queue, ['a']);
        await c.queen.take(queue, ['a'], { consumerGroup: group });
        const post = (route, body) => ok(c.queen.post(`/api/v1/${route}`, body));
        const seek = async (timestamp) => (await post(`consumer-groups/${group}/queues/${queue}/seek`, { timestamp })).targetTimestamp;
        for (const [sent, read] of REWRITTEN) {
            assert.equal(await seek(sent), read);
            assert.equal((await post(`consumer-groups/${group}/subscription`, { subscriptionTimestamp: sent })).newTimestamp, read);
        }
        for (const inside of ['0001-01-01T00:00:00Z', '9999-12-31T23:59:59Z']) assert.equal(await seek(inside), inside);
    });
});
