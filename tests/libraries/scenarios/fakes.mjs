// Scenarios that must end in the same way with a fake and with the broker.
//
// Each gets a new task with the calls of the Node package, and also flow(), start() and stop().
// start() is a fake's run, or starts a worker. The handler reports progress, and then does what the
// payload says: "fail" at the first attempt, "die", "postpone", or "cancel" its own job.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { unique, until } from '../../lib/queen.mjs';

const MINUTES = { delaySeconds: 1800 };
const HOUR = { delaySeconds: 3600 };
const TIME = /^\d{4}-\d\d-\d\dT[\d:.]+Z$/;

/* What `actual` has in the places that `expected` names. A pattern stands for the texts that it fits. */
function partOf(actual, expected) {
    if (expected instanceof RegExp) return expected.test(actual) ? expected : actual;
    if (Array.isArray(actual)) return actual.map((each, i) => partOf(each, expected?.[i]));
    if (!actual || !(expected instanceof Object)) return actual;
    const names = Object.keys(expected);
    return Object.fromEntries(names.map((name) => [name, partOf(actual[name], expected[name])]));
}

/* The broker fires timers and releases held jobs a moment later. A fake must be right at once. */
async function becomes(task, read, expected) {
    let actual;
    const fits = async () => {
        actual = partOf(await read(), expected);
        return task.isFake || isDeepStrictEqual(actual, expected);
    };
    await until(fits, () => `${JSON.stringify(actual)} becomes ${JSON.stringify(expected)}`);
    assert.deepEqual(actual, expected);
}

const shows = (task, id, expected) => becomes(task, () => task.get(id), expected);
const idsOf = (page) => page.jobs.map((job) => job.id).join(' ');
const isDuplicate = async (task, options) => (await task.addOrFind(1, options)).duplicate;

async function addEach(task, ids, options) {
    for (const id of ids) await task.add(id, { id, ...options });
}

async function runUntil(task, id, expected) {
    await task.start();
    try {
        await shows(task, id, expected);
    } finally {
        await task.stop();
    }
}

async function addDead(task, id) {
    await task.add('die', { id });
    await runUntil(task, id, { state: 'dead' });
}

const JOBS = {
    async 'shows a job from its add to its result'(task) {
        await task.add([7], { id: 'a', headers: { tenant: 'x' } });
        const lasting = { payload: [7], headers: { tenant: 'x' }, createdAt: TIME, runAt: null, progress: null };
        await shows(task, 'a', { ...lasting, state: 'ready', attempts: 0, result: null, endedAt: null, history: [] });
        const history = [{ outcome: 'completed', error: null, startedAt: TIME, endedAt: TIME }];
        await runUntil(task, 'a', { ...lasting, state: 'completed', attempts: 1, result: [7], endedAt: TIME, history });
        assert.equal((await task.list()).jobs[0].result ?? null, null);
        for (const id of ['a', 'unknown']) {
            assert.deepEqual([await task.cancel(id), await task.retry(id), await task.move(id, HOUR)], [false, false, false]);
        }
        assert.equal(await task.get('unknown'), null);
    },

    async 'retries a failed job'(task) {
        await task.add('fail', { id: 'a' });
        await runUntil(task, 'a', { state: 'retrying', lastError: /no user/, runAt: TIME, progress: 50 });
        await task.retry('a');
        const history = [{ outcome: 'failed', error: /no user/ }, { outcome: 'completed' }];
        await runUntil(task, 'a', { state: 'completed', attempts: 2, runAt: null, lastError: null, history });
    },

    async 'gives a dead job a new start'(task) {
        await addDead(task, 'a');
        await shows(task, 'a', { lastError: /no user/, progress: null, endedAt: TIME });
        assert.deepEqual([await task.cancel('a'), await task.retry('a')], [false, true]);
        await shows(task, 'a', { state: 'ready', attempts: 0, lastError: null, endedAt: null });
    },

    async 'postpones a job, and moves its retry'(task) {
        await task.add('postpone', { id: 'a' });
        await runUntil(task, 'a', { state: 'retrying', lastError: null, history: [{ outcome: 'postponed' }] });
        await task.move('a', MINUTES);
        await shows(task, 'a', { state: 'retrying' });
        await task.move('a', { delaySeconds: 0 });
        await shows(task, 'a', { state: 'ready', attempts: 1 });
    },

    async 'cancels a running job for good'(task) {
        await task.add('cancel', { id: 'a' });
        await runUntil(task, 'a', { state: 'cancelled' });
        await shows(task, 'a', { attempts: 1, result: null, endedAt: TIME, history: [{ outcome: 'cancelled' }] });
        assert.deepEqual([await task.cancel('a'), await task.retry('a')], [true, false]);
    },

    async 'makes a job ready when its time is not in the future'(task) {
        await addEach(task, 'abc', HOUR);
        await shows(task, 'a', { state: 'scheduled', runAt: TIME });
        await task.retry('a');
        await task.move('b', { delaySeconds: 0 });
        await task.debounce('c', 1, { delaySeconds: 0 });
        await task.add(1, { id: 'd', runAt: new Date('2020-01-01') });
        for (const id of 'abcd') await shows(task, id, { state: 'ready', runAt: null });
    },
};

const DUPLICATES = {
    async 'frees an id only if its job is cancelled during its delay'(task) {
        await task.add(1, { id: 'ready' });
        await task.add(1, { id: 'delayed', ...HOUR });
        assert.equal(await isDuplicate(task, { id: 'delayed' }), true);
        await task.cancel('ready');
        await task.cancel('delayed');
        assert.equal(await isDuplicate(task, { id: 'ready' }), true);
        assert.equal(await isDuplicate(task, { id: 'delayed' }), false);
        await shows(task, 'delayed', { state: 'ready' });
    },

    async 'frees the id of a cancelled held job only for a plain add'(task) {
        const flow = { key: task.name, after: 'ended' };
        await addEach(task, 'ab', { flow });
        await task.cancel('b');
        assert.equal(await isDuplicate(task, { id: 'b', flow }), true);
        assert.equal(await isDuplicate(task, { id: 'b' }), false);
    },

    async 'stores an id twice without a dedup window, and cancels one job at a time'(_task, define) {
        const task = await define({ dedupWindowSeconds: 0 });
        await addEach(task, 'aa');
        for (const cancelled of ['a', 'a a']) {
            await task.cancel('a');
            assert.equal(idsOf(await task.list({ state: 'cancelled' })), cancelled);
        }
    },

    async 'cancels the debounced job, and not an earlier one with its id'(task) {
        await task.add(1, { id: 'a' });
        await task.debounce('a', 2, HOUR);
        await task.cancel('a');
        assert.equal((await task.get('a')).state, 'ready');
    },

    async 'adds a second job for a unique key if that is due earlier'(task) {
        const uniqueKey = 'k';
        await task.add(1, { id: 'a', uniqueKey, ...MINUTES });
        assert.deepEqual(await task.addOrFind(1, { uniqueKey, ...HOUR }), { id: 'a', duplicate: true });
        assert.equal(await isDuplicate(task, { id: 'b', uniqueKey }), false);
        assert.deepEqual(await task.addOrFind(1, { uniqueKey }), { id: 'b', duplicate: true });
    },

    async 'frees a unique key once its job has started'(task) {
        await task.add('fail', { id: 'a', uniqueKey: 'k' });
        await runUntil(task, 'a', { state: 'retrying' });
        await task.retry('a');
        assert.equal(await isDuplicate(task, { uniqueKey: 'k' }), false);
    },

    async 'debounces into one job, which is no original of an add'(task) {
        await task.debounce('a', 1, { ...HOUR, headers: { tenant: 'x' } });
        await task.debounce('a', 2, HOUR);
        await becomes(task, () => task.list(), { jobs: [{ payload: 2, headers: { tenant: undefined } }] });
        assert.equal(await isDuplicate(task, { id: 'a' }), false);
    },
};

const LISTS = {
    async 'lists 50 jobs to a page, also while they change'(task) {
        const flow = { key: task.name };
        await task.addMany(Array.from({ length: 51 }, (_, i) => ({ payload: i, id: `${i}`, flow, delaySeconds: 3600 + 60 * i })));
        for (const read of [(options) => task.flow(flow.key, options), (options) => task.list(options)]) {
            const first = await read({});
            assert.equal(first.jobs.length, 50);
            await becomes(task, () => read({ after: first.nextAfter }), { jobs: [{ id: '50' }], nextAfter: null });
            await becomes(task, () => read({ limit: 0 }), { jobs: [], nextAfter: null });
        }
        const query = { state: 'scheduled', limit: 2 };
        const { nextAfter: after } = await task.list(query);
        for (const id of '01') await task.cancel(id);
        assert.equal(idsOf(await task.list({ ...query, after })), '2 3');
    },

    async 'lists by state: waiting jobs in their turn, and dead or completed ones newest first'(task) {
        await addEach(task, 'ab');
        await runUntil(task, 'b', { state: 'completed' });
        await addDead(task, 'c');
        await addDead(task, 'd');
        await task.add('fail', { id: 'e' });
        await runUntil(task, 'e', { state: 'retrying' });
        await addEach(task, 'f', HOUR);
        await addEach(task, 'g', MINUTES);
        await addEach(task, 'hijk');
        for (const id of 'hi') await task.cancel(id);
        assert.equal(idsOf(await task.list()), 'e j k g f d c h i b a');
    },
};

const FLOWS = {
    async 'says what a held job waits for, and forgets a failure that is added again'(task) {
        const key = task.name;
        await task.add(1, { id: 'a', flow: { key }, ...HOUR });
        await task.add(1, { id: 'z', flow: { key, after: 'completed' } });
        await shows(task, 'z', { state: 'held', flow: { key, waitsFor: 'jobs' } });
        await task.cancel('a');
        await shows(task, 'z', { state: 'held', flow: { waitsFor: 'failure' } });
        await task.add(1, { id: 'a', flow: { key } });
        await becomes(task, () => task.flow(key), { held: 1, open: 1, failed: 0 });
        await runUntil(task, 'z', { state: 'completed', flow: undefined });
    },

    async 'keeps the turn of a step that is added again'(task) {
        const flow = { key: task.name, after: 'completed' };
        await task.add(1, { id: 'a', flow, ...HOUR });
        await task.add(1, { id: 'b', flow });
        await task.cancel('a');
        await task.add(1, { id: 'a', flow });
        await shows(task, 'a', { state: 'ready' });
        await shows(task, 'b', { state: 'held' });
    },

    async 'counts and lists the jobs of a flow'(task) {
        const flow = { key: task.name };
        await addEach(task, 'ab', { flow, ...HOUR });
        await task.cancel('a');
        await task.add(1, { id: 'c', flow: { ...flow, after: 'ended' } });
        await task.add(1, { id: 'd', flow });
        await becomes(task, () => task.flow(flow.key), { scheduled: 1, held: 1, open: 1, failed: 1 });
        assert.equal(idsOf(await task.flow(flow.key)), 'a d c b');
        assert.equal(idsOf(await task.flow(flow.key, { state: 'held' })), 'c');
    },
};

const NO_JOBS = { scheduled: 0, held: 0, ready: 0, running: 0, retrying: 0, completed: 0, dead: 0, cancelled: 0 };

const QUEUES = {
    async 'has nothing before its first use'(task) {
        const answers = [await task.counts(), await task.isPaused(), await task.workers(), await task.clear()];
        assert.deepEqual(answers, [NO_JOBS, false, [], 0]);
    },

    async 'tells whether it is paused'(task) {
        await task.pause();
        assert.equal(await task.isPaused(), true);
        await task.resume();
        assert.equal(await task.isPaused(), false);
    },

    async 'counts each state, and clears only the waiting jobs'(task, define) {
        const other = await define();
        await other.add(1);
        await addDead(task, 'dead');
        for (const [id, state] of [['done', 'completed'], ['fail', 'retrying']]) {
            await task.add(id, { id });
            await runUntil(task, id, { state });
        }
        await addEach(task, 'abc');
        await task.debounce('d', 1, HOUR);
        await task.add(1, { flow: { key: task.name }, ...HOUR });
        await task.add(1, { flow: { key: task.name, after: 'ended' } });
        await task.schedule('yearly', 1, { cron: '0 3 1 7 *' });

        const ended = { ...NO_JOBS, completed: 1, dead: 1 };
        await becomes(task, () => task.counts(), { ...ended, ready: 3, scheduled: 2, held: 1, retrying: 1 });
        assert.deepEqual([await task.clear(), await task.clear()], [7, 0]);
        assert.deepEqual(await task.counts(), { ...ended, cancelled: 7 });
        assert.deepEqual(await other.counts(), { ...NO_JOBS, ready: 1 });
        assert.equal(await task.unschedule('yearly'), true);
    },

    async 'runs only the jobs that follow a clear, which frees their keys'(task) {
        const flow = { key: task.name, concurrency: 1 };
        await task.pause();
        await task.add(1, { id: 'a', uniqueKey: 'k' });
        await addEach(task, 'bc', { flow });
        assert.equal(await task.clear(), 3);
        await task.resume();
        await task.add(1, { id: 'd', uniqueKey: 'k' });
        await runUntil(task, 'd', { state: 'completed' });
        await task.add(1, { id: 'e', flow });
        await runUntil(task, 'e', { state: 'completed' });
        assert.deepEqual(await task.counts(), { ...NO_JOBS, completed: 2, cancelled: 3 });
    },
};

const REFUSALS = {
    async 'refuses a wrong query'(task) {
        await task.add(1);
        await assert.rejects(task.list({ state: 'failed' }), /400.*state must be/);
        await assert.rejects(task.flow(task.name, { state: 'dead' }), /400.*state must be/);
        await assert.rejects(task.list({ limit: 1.5 }), /400.*limit.*whole number/);
        await assert.rejects(task.list({ after: 'a' }), /400.*after must be the nextAfter/);
    },

    async 'refuses a whole batch for one wrong job'(task) {
        const key = task.name;
        for (const [options, message] of [
            [{ flow: { key, concurrency: 0 } }, /flow.concurrency must be a whole number from 1 to 10000/],
            [{ flow: { key, concurrency: 1, after: 'ended' } }, /flow.concurrency or flow.after, not both/],
            [{ flow: { key, cooldownSeconds: 1 } }, /flow.cooldownSeconds needs flow.concurrency/],
            [{ delaySeconds: 1e9 }, /the limit is 315360000 s from now/],
        ]) {
            await assert.rejects(task.addMany([{ payload: 1 }, { payload: 2, ...options }]), message);
        }
        assert.equal(idsOf(await task.list()), '');
    },

    async 'refuses a schedule without a period'(task) {
        await assert.rejects(task.schedule('k', 1, { everySeconds: 0 }), /everySeconds must be from 1/);
        assert.equal(await task.unschedule('k'), false);
    },
};

/** @param {(name: string, options: object) => Promise<object>} open defines a task */
export function fakeScenarios(open) {
    const define = (options) => open(unique('task'), { retryDelay: 3600000, ...options });
    const scenarios = { ...JOBS, ...DUPLICATES, ...LISTS, ...FLOWS, ...QUEUES, ...REFUSALS };
    for (const [name, scenario] of Object.entries(scenarios)) {
        it(name, async () => scenario(await define(), define));
    }
}
