// A schedule with overlap "skip" whose last job no consumer takes: every report names the group and the remedy.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { ageMessages, runSegmentExpiry } from '../../lib/internals/segments.mjs';
import { ackOf, HOUR, jobQueue, jobRoutes } from '../../lib/jobs.mjs';
import { until, useQueen } from '../../lib/queen.mjs';
import { act, fired, makeDue, NEVER, past, put, show, untilSchedule } from '../../lib/schedules.mjs';
import { finish } from '../ctl/program.mjs';

const A = { consumerGroup: 'a', subscriptionMode: 'all' };
const STRAY = '__QUEUE_MODE__';
const c = useQueen({ env: { QUEEN_TENANCY_HEADER: 'true' } });

const api = async (path, options) => (await c.queen.get(`/api/v1/${path}`, options)).json;
const take = async (queue, group) => (await c.queen.take(queue, [`s@${past(0)}`], group)).messages[0];

/* A queue with these groups, whose schedule has pushed its first tick. */
async function ticked(groups, options) {
    const queue = await jobQueue(c.queen, [], options);
    for (const group of groups) await c.queen.nothing(queue, group);
    await put(c.queen, queue, 's', { everySeconds: NEVER, payload: 1, overlap: 'skip' });
    await makeDue(c.instance, queue, 0);
    await fired(c.queen, queue, 's', 0);
    return queue;
}

async function skip(queue) {
    await makeDue(c.instance, queue, 1);
    return untilSchedule(c.queen, queue, 's', ({ skipped }) => skipped === 1);
}

/* Asserts that the list, why and the overview all name these groups. */
async function assertBlockers(queue, groups) {
    const blocked = ({ state, queue: name = queue }) => state === 'schedules_blocked' && name === queue;
    const reports = [(await api(`schedules?queue=${queue}`)).schedules.flatMap(({ blockedBy }) => blockedBy ?? []),
        (await api(`resources/queues/${queue}/why`)).findings.filter(blocked), (await api('resources/attention?limit=1000')).findings.filter(blocked)];
    assert.deepEqual(reports.map((report) => report.map(({ consumerGroup }) => consumerGroup)), [groups, groups, groups]);
}

describe('a schedule that skips', { concurrency: 4 }, () => {
    it('for the group of a stray pop shows it everywhere, until the suggested command has run', async () => {
        const queue = await ticked([A, {}]);
        await c.queen.ack(ackOf(await take(queue, A), 'completed'));
        await assertBlockers(queue, []);
        const { lastSkipReason, blockedBy } = await skip(queue);
        assert.equal(lastSkipReason, `the last job is still ready in the group "${STRAY}" (pops without a consumerGroup)`);
        assert.match(`${blockedBy.explanation} ${blockedBy.remedy}`, /"s" skips .*__QUEUE_MODE__.* remove it/);
        await assertBlockers(queue, [STRAY]);
        assert.match((await c.queen.get('/metrics/prometheus')).text, new RegExp(`^queen_schedule_blocked_seconds\\{queue="${queue}",group="${STRAY}"\\} \\d{8}$`, 'm'));
        assert.deepEqual((await api('resources/attention', { headers: { 'X-Queen-Tenant': randomUUID() } })).findings, []);
        const removal = ['unsubscribe', '--group', STRAY, queue];
        for (const command of [['why', queue], ['schedule', 'list'], ['schedule', 'show', queue, 's']]) {
            const { out } = await finish(c, command);
            assert.ok(out.includes(`${blockedBy.explanation} ${blockedBy.remedy}`), out);
            assert.match(out, new RegExp(`To remove it: queenctl ${removal.join(' ')}`));
        }
        await finish(c, [...removal, '--yes'], { warns: true });
        await assertBlockers(queue, []);
        await makeDue(c.instance, queue, 2);
        await fired(c.queen, queue, 's', 2);
    });

    it('names the group that has not started before one that runs the job', async () => {
        const queue = await ticked([A, { ...A, consumerGroup: 'b' }]);
        await take(queue, A);
        await skip(queue);
        await assertBlockers(queue, ['b']);
        await take(queue, { ...A, consumerGroup: 'b' });
        await assertBlockers(queue, []);
    });

    it('without any group asks for a consumer, unless it or its queue is paused', async () => {
        const queue = await ticked([]);
        assert.equal((await skip(queue)).blockedBy.remedy, 'Start a consumer.');
        await assertBlockers(queue, [null]);
        await act(c.queen, queue, 's', 'pause');
        await assertBlockers(queue, []);
        await act(c.queen, queue, 's', 'resume');
        await c.queen.configure(queue, { paused: true });
        await assertBlockers(queue, []);
    });

    it('waits for a job that delayedProcessing holds, and goes on once that is gone', async () => {
        const queue = await ticked([A], { delayedProcessing: HOUR });
        await skip(queue);
        await jobRoutes(c.queen, queue).cancel(`s@${past(0)}`);
        assert.equal((await show(c.queen, queue, 's')).blockedBy, undefined);
        await makeDue(c.instance, queue, 2);
        await fired(c.queen, queue, 's', 2);
    });

    it('goes on once an age limit has deleted its last job', async () => {
        const queue = await ticked([A], { maxWaitTimeSeconds: HOUR });
        await skip(queue);
        await ageMessages(c.instance, queue, '2 days');
        await until(async () => await runSegmentExpiry(c.instance, queue) === 0, 'the job is deleted');
        await assertBlockers(queue, []);
        await makeDue(c.instance, queue, 2);
        await fired(c.queen, queue, 's', 2);
    });
});
