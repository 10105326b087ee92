// A renamed task of the Node package keeps its jobs. test_former_names.py is the twin.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { FakeJobs, Jobs } from '../../app/clients/node/index.mjs';
import { unique, until, useQueen } from '../lib/queen.mjs';

const LATER = { delaySeconds: 3600 };
const YEARLY = { cron: '0 0 29 2 *' };

describe('a task with former names', () => {
    const context = useQueen();

    function rename(options) {
        const define = (...task) => new Jobs({ url: context.instance.url }).define(...task);
        const old = define(unique(), options);
        return { old, task: define(unique(), { ...options, formerNames: [unique(), old.name] }) };
    }

    async function work(t, task) {
        const worker = new Jobs({ url: context.instance.url }).work([task.handle((n) => n * 2)]);
        t.after(() => worker.stop());
        await until(() => worker.healthy(), 'the worker has started');
        return worker;
    }

    async function schedulesOf(...tasks) {
        const lists = tasks.map(({ name }) => context.queen.get(`/api/v1/schedules?queue=${name}`));
        return (await Promise.all(lists)).map(({ json }) => json.schedules.length);
    }

    it('runs the old jobs, and has each schedule once', async (t) => {
        const { old, task } = rename({ schedules: { leap: YEARLY } });
        await (await work(t, old)).stop();
        const ids = [await old.add(1), await task.add(2)];
        assert.deepEqual(await schedulesOf(old, task), [1, 0]);
        await work(t, task);
        const jobs = await Promise.all(ids.map((id) => task.wait(id, 300)));
        assert.deepEqual(jobs.map(({ queue, result }) => [queue, result]), [[old.name, 2], [task.name, 4]]);
        assert.deepEqual(await schedulesOf(old, task), [0, 1]);
    });

    it('reads and changes a job by its old id', async () => {
        const { old, task } = rename();
        const id = await old.add(1, LATER);
        assert.equal((await task.get(id)).state, 'scheduled');
        assert.deepEqual([await task.move(id, LATER), await task.retry(id), await task.cancel(id)], [true, true, true]);
        assert.equal((await old.get(id)).state, 'cancelled');
        assert.deepEqual([await task.get('unknown'), await task.cancel('unknown')], [null, false]);
    });

    it('cancels one job at a time of an id that both names have', async () => {
        const { old, task } = rename();
        for (const each of [old, task]) await each.add(1, { id: 'order-7', ...LATER });
        for (const left of [1, 0]) {
            assert.equal(await task.cancel('order-7'), true);
            assert.equal((await task.counts()).scheduled, left);
        }
    });

    it('lists, counts, pauses and clears all its queues', async () => {
        const { old, task } = rename();
        await task.addMany([1, 2].map((payload) => ({ payload })));
        await old.addMany([3, 4, 5].map((payload) => ({ payload })));
        for (const [limit, expected] of [[1, '1|2|3|4|5'], [2, '12|34|5'], [3, '123|45'], [undefined, '12345'], [0, '']]) {
            const pages = [];
            let after;
            do {
                const page = await task.list({ limit, after });
                pages.push(page.jobs.map(({ payload }) => payload).join(''));
                after = page.nextAfter;
            } while (after);
            assert.equal(pages.join('|'), expected);
        }
        assert.equal((await task.counts()).ready, 5);
        await task.pause();
        assert.equal(await old.isPaused(), true);
        assert.equal(await task.clear(), 5);
        await task.resume();
        assert.equal(await task.isPaused(), false);
        await old.pause();
        assert.equal(await task.isPaused(), true);
    });

    it('replaces and removes a schedule that was set under the old name', async () => {
        const { old, task } = rename();
        for (const key of ['replaced', 'removed']) await old.schedule(key, 1, YEARLY);
        await task.schedule('replaced', 1, YEARLY);
        assert.deepEqual([await task.unschedule('removed'), await task.unschedule('removed')], [true, false]);
        assert.deepEqual(await schedulesOf(old, task), [0, 1]);
    });

    it('works in a fake, and checks the option', async () => {
        const jobs = new FakeJobs();
        const task = jobs.define('mail', { formerNames: ['email'] });
        const id = await jobs.add('email', 1);
        await jobs.run([task.handle(() => 'sent')]);
        assert.equal((await task.get(id)).result, 'sent');
        for (const formerNames of ['email', [7]]) {
            assert.throws(() => jobs.define('mail', { formerNames }), /formerNames must be a list/);
        }
    });
});
