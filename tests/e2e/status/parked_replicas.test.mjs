// GET /api/v1/analytics/queue-parked-replicas: the long polls that wait on each queue, by worker.
import assert from 'node:assert/strict';
import { hostname } from 'node:os';
import { describe, it } from 'node:test';
import { useFarHost } from '../../lib/far_host.mjs';
import { ageParked, purgeSeries, reportParked, workersWithParked } from '../../lib/internals/series.mjs';
import { storedQueueNames } from '../../lib/internals/stored_queue.mjs';
import { query, TIME, unique, until, useQueen } from '../../lib/queen.mjs';

describe('parked polls by replica', () => {
    const c = useQueen({ workers: 1, env: { QUEEN_TENANCY_HEADER: 'true' } });
    const far = useFarHost(c, { workers: 1 });
    const report = async (parameters) => {
        const answer = await c.queen.get(`/api/v1/analytics/queue-parked-replicas${query(parameters)}`);
        assert.equal(answer.status, 200, answer.text);
        return answer.json;
    };

    it('counts the polls of each queue on each host, and keeps the figures after they end', async () => {
        const [queue, other] = [unique('é'), unique()];
        const park = ({ queen }, name, consumerGroup) => queen.pop(name, { wait: true, timeout: 30000, consumerGroup });
        const polls = [park(c, queue, 'a'), park(c, queue, 'b'), park(c, queue, 'c'), park(far, queue, 'd'), park(far, other, 'a')];
        const peaks = async (name) => {
            const { series, replicas } = await report({ queue: name });
            return replicas.map(({ workerId }) => Math.max(...series.filter((p) => p.workerId === workerId).map((p) => p.parkedCount))).sort().join();
        };
        await until(async () => await peaks(queue) === '1,3' && await peaks(other) === '1', 'the workers report their polls');
        const waiting = async () => (await c.queen.get(`/api/v1/resources/activity${query({ queue })}`)).json.waitingPolls;
        assert.equal(await waiting(), 4);
        for (const name of [queue, other]) await c.queen.push(name, ['m']);
        await Promise.all(polls);
        await until(async () => await workersWithParked(c.instance) === 0, 'the workers report the end');
        assert.equal(await waiting(), 0);
        assert.equal(await peaks(queue), '1,3');

        const { series: [point], bucketMinutes } = await report({ queue });
        assert.deepEqual(Object.keys(point), ['bucket', 'queueName', 'hostname', 'workerId', 'parkedCount']);
        assert.deepEqual([point.queueName, point.hostname, bucketMinutes], [queue, hostname(), 1]);
        assert.match(point.bucket, TIME);
        assert.equal((await report({ limit: 1 })).series.length, 1);
        assert.equal(await peaks(unique()), '');
    });

    it('shows a tenant one sum, without host names or process ids', async () => {
        const queue = unique(), tenant = { headers: { 'X-Queen-Tenant': 'aaaaaaaa-0000-0000-0000-000000000000' } };
        assert.equal((await c.queen.post('/api/v1/configure', { queue }, tenant)).status, 200);
        const stored = (await storedQueueNames(c.instance, '')).filter((name) => name.includes(queue));
        for (const worker of [2, 3]) await reportParked(c.instance, 'secret', worker, stored, [worker]);
        const { series, replicas } = (await c.queen.get('/api/v1/analytics/queue-parked-replicas', tenant)).json;
        assert.deepEqual(replicas, [{ hostname: '', workerId: 0 }]);
        assert.deepEqual(series, [{ bucket: series[0].bucket, queueName: queue, hostname: '', workerId: 0, parkedCount: 5 }]);
    });

    it('keeps the peak of a minute, and purges old minutes', async () => {
        const queue = unique();
        await c.queen.configure(queue, {});
        await reportParked(c.instance, 'h', 1, [queue, queue, 'absent'], [2, 3, 9]);
        await reportParked(c.instance, 'h', 1, [queue], [4]);
        await ageParked(c.instance, 'h', '3 days');
        const counts = async () => (await report({ queue, from: new Date(Date.now() - 4 * 86400000).toISOString() })).series.map((p) => p.parkedCount);
        assert.equal(Math.max(...await counts()), 5);
        assert.deepEqual((await report({ queue })).series, []);
        await purgeSeries(c.instance, 2);
        assert.deepEqual(await counts(), []);
    });
});
