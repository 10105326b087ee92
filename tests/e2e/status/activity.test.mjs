// The backlog history in GET /api/v1/resources/activity. tests/sql/status/backlog_history.sql has the arithmetic.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ageBacklog } from '../../lib/internals/series.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';

const c = useQueen({ workers: 1 }); // its own: the sums and the moved times cover every queue

it('lists the measured backlog of all queues, or of one', async () => {
    const [first, second] = [unique(), unique()];
    await c.queen.push(first, ['a', 'b', 'c']);
    await c.queen.push(second, ['a', 'b']);
    await c.queen.get(`/api/v1/pop/queue/${first}?batch=1&leaseSeconds=3600`);
    await until(async () => (await c.queen.post('/api/v1/stats/refresh', {})).json.queuesUpdated === 2, 'a measurement');
    await ageBacklog(c.instance, '30 minutes');
    for (const [query, pending, processing] of [['', 5, 1], [`&queue=${first}`, 3, 1], [`&queue=${second}`, 2, 0], ['&queue=unknown', 0, 0]]) {
        const answer = await c.queen.get(`/api/v1/resources/activity?minutes=60${query}`);
        const { minutes } = answer.json;
        const last = minutes.findLast((minute) => minute.pending !== null);
        assert.deepEqual([answer.json.pending, last.pending, last.processing], [pending, pending, processing], query);
        assert.deepEqual([minutes.length, minutes[0].pending, minutes[0].processing], [60, null, null]);
        assert.equal(answer.headers['queen-warning'], undefined);
    }
});
