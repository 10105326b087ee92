// The kinds of data that format 6 was the first to store.
import assert from 'node:assert/strict';
import { ackOf, HOUR, jobRoutes } from '../../../lib/jobs.mjs';
import * as schedules from '../../../lib/schedules.mjs';
import { assertKept, PAYLOADS, post, queen, succeeded, take } from './client.mjs';

export const SKIPPING_SCHEDULE = 'a schedule that skips its ticks until its last job has ended';

export const FORMAT_6 = {
    async 'the history, result and progress of jobs'() {
        const queue = 'reported', jobs = jobRoutes(queen, queue);
        const next = async (id) => (await take(queue, [id])).messages[0];
        const show = async (id) => succeeded(await jobs.get(id));
        const outcomes = ({ history }) => history.map(({ outcome }) => outcome);
        await queen.configure(queue, { profile: 'jobs', leaseTime: HOUR, retryDelay: 0, encryptionEnabled: true });
        await queen.push(queue, ['done']);
        await queen.ack(ackOf(await next('done'), 'failed', { error: 'declined' }));
        await queen.ack(ackOf(await next('done'), 'completed', { result: PAYLOADS }));
        await queen.push(queue, ['cancelled', 'running']);
        await next('cancelled');
        succeeded(await jobs.cancel('cancelled', { running: true }));
        const running = await next('running');
        await post(`/api/v1/jobs/${queue}/running/progress`, { leaseId: running.leaseId, progress: { percent: 40 } });
        const [done, cancelled] = [await show('done'), await show('cancelled')];
        assert.deepEqual([outcomes(done), done.history[0].error, done.result, outcomes(cancelled)], [['failed', 'completed'], 'declined', PAYLOADS, ['cancelled']]);
        return async () => {
            assertKept([await show('done'), await show('cancelled'), await show('running')], [done, cancelled, { state: 'running', progress: { percent: 40 } }]);
            await queen.ack(ackOf(running, 'completed', { result: 7 }));
            const ended = await show('running');
            assert.deepEqual([outcomes(ended), ended.result], [['completed'], 7]);
            await queen.nothing(queue);
        };
    },

    async 'the unique keys of a ready and a delayed job'() {
        const queue = 'keyed';
        const push = (suffix) => post('/api/v1/push', { items: [['ready', 0], ['delayed', HOUR]]
            .map(([uniqueKey, delaySeconds]) => ({ queue, uniqueKey, delaySeconds, transactionId: uniqueKey + suffix, payload: 1 })) });
        await queen.configure(queue, { profile: 'jobs' });
        await push('');
        return async () => {
            assertKept(await push('-2'), ['ready', 'delayed'].map((id) => ({ status: 'duplicate', transaction_id: id })));
            await take(queue, ['ready']);
            assertKept(await push('-3'), [{ status: 'queued' }, { status: 'duplicate' }]);
        };
    },

    async [SKIPPING_SCHEDULE]() {
        const queue = 'nightly';
        const skips = async (count) => {
            await schedules.makeDue(queen.instance, queue, count);
            return schedules.untilSchedule(queen, queue, 'k', ({ skipped }) => skipped === count);
        };
        await queen.configure(queue, { profile: 'jobs' });
        await schedules.put(queen, queue, 'k', { everySeconds: schedules.NEVER, payload: 1, overlap: 'skip' });
        await schedules.makeDue(queen.instance, queue, 0);
        await schedules.fired(queen, queue, 'k', 0);
        const skipping = await skips(1);
        return async () => {
            assertKept(await schedules.show(queen, queue, 'k'), skipping);
            assert.equal((await skips(2)).lastFiredAt, schedules.past(0));
            await (await take(queue, [`k@${schedules.past(0)}`])).complete();
            await schedules.makeDue(queen.instance, queue, 3);
            await schedules.fired(queen, queue, 'k', 3);
        };
    },
};
