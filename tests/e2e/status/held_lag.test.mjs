// The time for which a queue holds a message back is no lag, in any report.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ageMessages } from '../../lib/internals/segments.mjs';
import { times } from '../../lib/load_probe.mjs';
import { unique, useQueen } from '../../lib/queen.mjs';

const HOUR = 3600;

describe('lag in time', () => {
    const c = useQueen({ workers: 1 });
    const api = async (path) => (await c.queen.get(`/api/v1/${path}`)).json;

    /* Every report's figure, rounded to hours. */
    async function hoursOfLag(queue, group) {
        await c.queen.post('/api/v1/stats/refresh', {});
        const metrics = (await c.queen.get('/metrics/prometheus')).text.split('\n');
        const metric = (name) => Number(metrics.find((line) => line.startsWith(name) && line.includes(queue)).split(' ').at(-1));
        const progress = await api(`consumer-groups/${group}/queues/${queue}`);
        const listed = (await api('consumer-groups')).find(({ name }) => name === group);
        const seconds = {
            list: listed.maxTimeLag,
            detail: (await api(`consumer-groups/${group}`))[queue].partitions[0].timeLagSeconds,
            progress: progress.maxTimeLag,
            cursor: progress.partitions[0].timeLagSeconds,
            history: (await api(`consumer-groups/${group}/queues/${queue}/lag`)).points.at(-1).maxTimeLag,
            lagging: (await api('consumer-groups/lagging?minLagSeconds=600')).find((row) => row.queue_name === queue)?.time_lag_seconds ?? 0,
            partition: (await api(`resources/partitions?queue=${queue}`)).partitions[0].lagSeconds,
            overview: (await api('resources/overview')).lag.time.max,
            groupMetric: metric('queen_group_oldest_pending_age_seconds'),
            queueMetric: metric('queen_queue_oldest_pending_age_seconds'),
            popMetric: metric('queen_queue_pop_lag_milliseconds') / 1000,
        };
        assert.equal(listed.state === 'Lagging', listed.maxTimeLag > 300);
        return Object.entries(seconds).map(([report, value]) => [report, Math.round(value / HOUR)]);
    }

    const cases = [
        ['delayedProcessing', { delayedProcessing: 3 * HOUR }, 1, [0, 1]],
        ['delayedProcessing of jobs', { delayedProcessing: 3 * HOUR, profile: 'jobs' }, 1, [0, 1]],
        ['windowBuffer', { windowBuffer: 3 * HOUR }, 1, [0, 1]],
        ['windowBuffer, unless the window is full', { windowBuffer: 3 * HOUR }, 100, [2, 4]],
    ];
    for (const [name, options, count, expected] of cases)
        it(`begins at the end of ${name}`, async () => {
            const [queue, consumerGroup] = [unique(), unique()];
            await c.queen.configure(queue, options);
            await c.queen.nothing(queue, { consumerGroup, subscriptionMode: 'all' });
            await c.queen.push(queue, times(count, (n) => `m${n}`));
            for (const hours of expected) {
                await ageMessages(c.instance, queue, '2 hours');
                const reports = await hoursOfLag(queue, consumerGroup);
                assert.deepEqual(reports, reports.map(([report]) => [report, hours]));
            }
            await c.queen.delete(queue);
        });
});
