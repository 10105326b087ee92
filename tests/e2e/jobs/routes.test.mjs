// The routes under /api/v1/jobs list, show, cancel and run jobs.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ackOf, hastenJobs, HOUR, jobIds, jobQueue, jobRoutes, purgeHashes, wide, workOff } from '../../lib/jobs.mjs';
import { assertError, ERROR_LEASE, query, TIME, unique, until, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';

const A = { consumerGroup: 'a' };
const B = { consumerGroup: 'b' };
const STATES = ['running', 'retrying', 'ready', 'scheduled', 'dead', 'cancelled', 'completed'];
const NONE = Object.fromEntries(STATES.map((state) => [state, 0]));

// Without the fallback poll, a missing wake-up fails the test.
const c = useQueen({ env: { QUEEN_FALLBACK_POLL_MS: '60000', QUEEN_ENCRYPTION_KEY: 'ab'.repeat(32) } });

async function make(ids, options) {
    const queue = await jobQueue(c.queen, ids, options);
    return [queue, jobRoutes(c.queen, queue)];
}

function ok(answer) {
    assert.equal(answer.status, 200, answer.text);
    return answer.json;
}

const ack = async (message, status, rest) => (await c.queen.ack(ackOf(message, status, rest))).json[0];
const pushLater = async (queue, ids, rest) => (await c.queen.pushItems(
    ids.map((t) => ({ queue, transactionId: t, payload: { t }, delaySeconds: HOUR, ...rest })))).json.map((r) => r.status);
const seek = async (queue, target) => ok(await c.queen.post(`/api/v1/consumer-groups/a/queues/${queue}/seek`, target));
const outcome = (answer) => [answer.status, answer.json.state, answer.json.changed];

// The counts, which must agree with the queue's depth.
async function counts(jobs, fields) {
    const page = ok(await jobs.list({ limit: 0, ...fields })), { ready, running, retrying } = page.counts;
    const depth = ok(await c.queen.get(`/api/v1/resources/queues/${page.queue}/depth${query({ group: page.consumerGroup ?? undefined })}`));
    assert.deepEqual([depth.pending, depth.ready, depth.processing], [ready + running + retrying, ready, running]);
    return page.counts;
}

async function settle(queue, ids, status, rest, group = A) {
    const { messages } = await c.queen.take(queue, ids, { ...group, ...wide(ids.length) });
    const answer = await c.queen.post('/api/v1/ack/batch', { ...group, acknowledgments: messages.map((m) => ackOf(m, status, rest)) });
    assert.ok(answer.json.every((r) => r.success), answer.text);
}

const postpone = (queue, ids, group) => settle(queue, ids, 'failed', { error: 'boom', delaySeconds: HOUR }, group);

// Each job's id is its state in the group a.
async function oneOfEach(options) {
    const [queue, jobs] = await make(['completed', 'dead', 'retrying', 'running', 'cancelled', 'ready'], options);
    await pushLater(queue, ['scheduled']);
    await settle(queue, ['completed'], 'completed');
    await settle(queue, ['dead'], 'dlq', { error: 'fatal' });
    await postpone(queue, ['retrying']);
    const [running] = (await c.queen.take(queue, ['running'], A)).messages;
    ok(await jobs.cancel('cancelled'));
    return { queue, jobs, running };
}

async function listAll(jobs, fields) {
    const all = [];
    for (let after = ''; after !== null;) {
        const page = ok(await jobs.list({ ...fields, after }));
        all.push(...page.jobs);
        after = page.nextAfter;
    }
    return all;
}

const idsOf = async (jobs, fields) => (await listAll(jobs, fields)).map((j) => j.transactionId);

describe('looking at jobs', { concurrency: 4 }, () => {
    it('counts, lists and shows every state, with decrypted payloads', async () => {
        const { jobs, running } = await oneOfEach({ encryptionEnabled: true });
        const page = ok(await jobs.list());
        assert.deepEqual(page.counts, Object.fromEntries(STATES.map((state) => [state, 1])));
        assert.deepEqual([page.consumerGroup, page.consumerGroups, page.nextAfter], ['a', ['a'], null]);
        const TIMES = ['runAt', 'startedAt', 'leaseExpiresAt', 'failedAt', 'cancelledAt'];
        assert.deepEqual(page.jobs.map((j) => [j.state, j.attempts, j.lastError, ...TIMES.filter((t) => TIME.test(j[t]))]), [
            ['running', 1, null, 'startedAt', 'leaseExpiresAt'], ['retrying', 1, 'boom', 'runAt', 'failedAt'], ['ready', 0, null],
            ['scheduled', 0, null, 'runAt'], ['dead', 1, 'fatal', 'failedAt'], ['cancelled', 0, null, 'cancelledAt'], ['completed', 1, null]]);
        for (const job of page.jobs) {
            assert.deepEqual([job.transactionId, job.data, job.partition], [job.state, { t: job.state }, 'Default']);
            assert.match(job.createdAt, TIME);
            assert.deepEqual(ok(await jobs.list({ state: job.state })).jobs, [job]);
            const { queue, consumerGroup, groups, history, progress, result, resultDropped, ...shown } = ok(await jobs.get(job.state));
            assert.deepEqual([shown, groups.map((g) => [g.consumerGroup, g.state])], [job, [['a', job.state]]]);
        }
        assert.deepEqual([page.jobs[0].partitionId, page.jobs[0].offset], [running.partitionId, running.offset]);
        assert.deepEqual(await listAll(jobs, { limit: 1 }), page.jobs);
        assertError(await jobs.get('never'), 404, /Job not found/);
    });

    it('pages through each state in its order', async () => {
        const ids = jobIds(25), [queue, jobs] = await make(ids);
        await settle(queue, ids.slice(0, 5), 'completed');
        await settle(queue, ids.slice(5, 10), 'dlq');
        await postpone(queue, ids.slice(10, 15));
        await pushLater(queue, ['late'], { delaySeconds: 2 * HOUR });
        await pushLater(queue, ['z', 'y', 'x', 'gone1', 'gone2']);
        for (const id of ['gone1', 'gone2', 'j11', 'j20']) ok(await jobs.cancel(id));
        ok(await jobs.run('j12'));
        const expected = {
            completed: ids.slice(0, 5).reverse(), dead: ids.slice(5, 10).reverse(), retrying: ['j10', 'j13', 'j14'], running: [],
            ready: ['j12', ...ids.slice(15).filter((id) => id !== 'j20')], scheduled: ['z', 'y', 'x', 'late'], cancelled: ['gone1', 'gone2', 'j11', 'j20'],
        };
        for (const state of STATES) assert.deepEqual(await idsOf(jobs, { state, limit: 3 }), expected[state], state);
        assert.deepEqual(await counts(jobs), Object.fromEntries(STATES.map((state) => [state, expected[state].length])));
    });

    it('needs the group when there are several, except for a scheduled job', async () => {
        const { queue, jobs } = await oneOfEach();
        await c.queen.take(queue, ['completed'], B);
        for (const answer of [await jobs.list(), await jobs.get('ready'), await jobs.cancel('ready'), await jobs.all('cancel', 'ready')]) {
            assertError(answer, 400, /consumerGroup is required.*: a, b$/);
            assert.deepEqual(answer.json.consumerGroups, ['a', 'b']);
        }
        assertError(await jobs.cancel('ready', { consumerGroup: 'typo' }), 404, /"typo" does not read the queue, which has: a, b/);
        assert.deepEqual(await counts(jobs, B), { ...NONE, running: 1, ready: 5, scheduled: 1 });
        assert.deepEqual(ok(await jobs.get('dead', B)).groups.map((g) => [g.consumerGroup, g.state]), [['a', 'dead'], ['b', 'ready']]);
        assert.deepEqual(outcome(await jobs.cancel('scheduled')), [200, 'cancelled', true]);
    });

    it('says what to do with a queue that has no jobs', async () => {
        assertError(await jobRoutes(c.queen, unique()).list(), 404, /Queue not found/);
        const ordered = unique();
        await c.queen.push(ordered, ['m']);
        assertError(await jobRoutes(c.queen, ordered).cancel('m'), 409, /not a job queue.*profile=jobs/);
        const [queue, jobs] = await make(['old'], { spread: 1024 });
        assertError(await jobs.list(), 409, /1024 ordered partitions.*spread=null/);
        await c.queen.configure(queue, { spread: null });
        await c.queen.push(queue, ['new']);
        assert.deepEqual(await idsOf(jobs), ['new', 'old']);
        assert.deepEqual(ok(await (await make([]))[1].list()).counts, NONE);
    });

    it('refuses bad input, and input that might narrow a change', async () => {
        const [queue, jobs] = await make(['j']), base = `/api/v1/jobs/${queue}`;
        assertError(await jobs.list({ state: 'done' }), 400, /state must be scheduled, ready/);
        assertError(await jobs.list({ after: 'x' }), 400, /after must be the nextAfter/);
        assertError(await jobs.get('j', { offset: -1 }), 400, /offset must be from 0/);
        assertError(await jobs.all('delete', 'ready'), 400, /action must be run or cancel/);
        assertError(await jobs.all('cancel', 'running'), 400, /state must be scheduled, retrying or ready/);
        assertError(await jobs.all('cancel'), 400, /state must be/);
        assertError(await jobs.all('cancel', 'ready', { olderThan: 5 }), 400, /olderThan is not supported/);
        assertError(await jobs.cancel('j', { dryRun: true }), 400, /dryRun is not supported/);
        assertError(await c.queen.post(`${base}?limit=1`, { action: 'cancel', state: 'ready' }), 400, /limit is not supported/);
        assertError(await c.queen.post(`${base}/j/cancel?consumerGroup=a`, B), 400, /consumerGroup differs/);
        assert.equal(ok(await c.queen.post(`${base}?dryRun=true`, { action: 'cancel', state: 'ready' })).dryRun, true);
        assert.deepEqual(await counts(jobs), { ...NONE, ready: 1 });
    });

    it('serves input that narrows nothing, with a warning', async () => {
        const [queue, jobs] = await make(['j', 'k']);
        assertError(await jobs.cancel('j', { transactionId: 'k' }), 400, /transactionId is not supported/);
        for (const transactionId of ['j', '']) assertError(await jobs.all('cancel', 'ready', { transactionId }), 400, /transactionId is not supported/);
        const answer = await jobs.cancel('j', { reason: 'obsolete', queue, transactionId: 'j', dryRun: false });
        assert.deepEqual(outcome(answer), [200, 'cancelled', true]);
        assert.match(answer.headers['queen-warning'], /reason/);
        assert.equal(ok(await c.queen.post(`/api/v1/jobs/${queue}?queue=${queue}&_=1`, { action: 'cancel', state: 'ready' })).count, 1);
    });

    it('takes any id, and tells repeated ids apart by their offsets', async () => {
        const odd = ['a/b c?d#e%f+ü', 'cancel', '..x', 'l'.repeat(1000)], [queue, jobs] = await make(odd, { dedupWindowSeconds: 0 });
        for (const id of odd) assert.deepEqual([ok(await jobs.cancel(id)).transactionId, ok(await jobs.get(id)).state], [id, 'cancelled']);
        for (let i = 0; i < 3; i++) await c.queen.push(queue, ['same']);
        await postpone(queue, ['same']);
        assert.equal(ok(await jobs.get('same')).offset, 4);
        assert.deepEqual(outcome(await jobs.cancel('same', { offset: 4 })), [200, 'cancelled', true]);
        assert.equal(ok(await jobs.get('same')).offset, 6);
        assert.equal(ok(await jobs.get('same', { offset: 5 })).state, 'ready');
        assertError(await jobs.cancel('cancel', { offset: 5 }), 404, /Job not found/);
    });

    it('finds a job whose hash is purged, a timer by its id, and a dead job whose message is gone', async () => {
        const [queue, jobs] = await make(['dead', 'old', 'older']);
        await settle(queue, ['dead'], 'dlq');
        await purgeHashes(c.instance, queue);
        assert.deepEqual(outcome(await jobs.cancel('old')), [200, 'cancelled', true]);
        assert.equal(ok(await jobs.get('older', { offset: 2 })).state, 'ready');
        assertError(await jobs.get('older', { offset: 1 }), 404, /Job not found/);
        assertError(await jobs.get('never'), 404, /Job not found/);
        ok(await c.queen.post('/api/v1/timers', { operations: [{ op: 'schedule', queue, timerKey: 'key', txn: 'timed', delayMs: 1000 * HOUR, payload: btoa('1') }] }));
        assert.equal(ok(await jobs.get('timed')).state, 'scheduled');
        ok(await c.queen.request('DELETE', `/api/v1/queues/${queue}/clear`));
        assert.deepEqual(await counts(jobs), { ...NONE, dead: 1, scheduled: 1 });
        assert.deepEqual(outcome(await jobs.run('dead')), [200, 'ready', true]);
        assert.deepEqual(ok(await jobs.get('dead')).data, { t: 'dead' });
        await c.queen.take(queue, ['dead'], A);
    });

    it('prefers a job that is open again to its old dead letter, also after its hash is purged', async () => {
        const [queue, jobs] = await make(['again']);
        await settle(queue, ['again'], 'dlq');
        await purgeHashes(c.instance, queue);
        assert.equal(ok(await jobs.get('again')).state, 'dead');
        ok(await c.queen.post(`/api/v1/consumer-groups/a/queues/${queue}/seek`, { timestamp: '2000-01-01T00:00:00Z' }));
        assert.equal(ok(await jobs.get('again')).state, 'ready');
        const postpone = async () => (await c.queen.take(queue, ['again'], A)).ack([['again', 'retry']], { delaySeconds: HOUR });
        await postpone();
        assert.equal(ok(await jobs.get('again', { offset: 0 })).state, 'retrying');
        assert.deepEqual(outcome(await jobs.run('again')), [200, 'ready', true]);
        await postpone();
        assert.deepEqual(outcome(await jobs.cancel('again')), [200, 'cancelled', true]);
        assert.equal(ok(await jobs.get('again')).state, 'cancelled');
    });

    it('counts the deliveries of a job that crashed its consumers, or was set aside before its turn', async () => {
        const [queue, jobs] = await make(['crash', 'aside']);
        const { partitionId } = ok(await jobs.get('aside'));
        for (let i = 0; i < 3; i++) {
            await c.queen.take(queue, ['crash'], A);
            await hastenJobs(c.queen, queue, 'running');
            if (i === 0) ok(await c.queen.post(`/api/v1/messages/${partitionId}/aside/dlq`, A));
        }
        await until(async () => (await c.queen.pop(queue, A)).status === 204 && ok(await jobs.get('crash')).state === 'dead', 'it is a dead letter');
        assert.deepEqual((await listAll(jobs)).map((j) => [j.transactionId, j.state, j.attempts]), [['crash', 'dead', 3], ['aside', 'dead', 0]]);
        assert.deepEqual(await counts(jobs), { ...NONE, dead: 2 });
        assert.deepEqual(outcome(await jobs.run('aside')), [200, 'ready', true]);
        await c.queen.take(queue, ['aside'], A);
    });

    it('includes named partitions, whose retries can be cancelled and run', async () => {
        const [queue, jobs] = await make([], { retryMode: 'later' });
        await c.queen.push(queue, ['r1', 'r2', 'held', 'next'], 'user');
        for (const id of ['r1', 'r2']) await postpone(queue, [id]);
        const batch = await c.queen.take(queue, ['held'], { ...A, batch: 1 });
        assert.deepEqual(await counts(jobs), { ...NONE, retrying: 2, running: 1, ready: 1 });
        assert.deepEqual((await listAll(jobs, { limit: 1 })).map((j) => `${j.partition} ${j.transactionId} ${j.state}`),
            ['user held running', 'user r1 retrying', 'user r2 retrying', 'user next ready']);
        assertError(await jobs.cancel('next'), 409, /reads its partition in order/);
        assertError(await jobs.get('r1', { partition: 'Default' }), 404, /Job not found/);
        for (const dryRun of [true, false]) {
            const { count, skipped } = ok(await jobs.all('cancel', 'ready', { dryRun }));
            assert.deepEqual([count, skipped], [0, 1]);
        }
        assert.deepEqual([outcome(await jobs.cancel('r1')), outcome(await jobs.run('r2'))], [[200, 'cancelled', true], [200, 'ready', true]]);
        await batch.complete();
        assert.deepEqual((await workOff(c.queen, queue, 2, A)).flat(), ['r2', 'next']);
        assert.deepEqual(await counts(jobs), { ...NONE, completed: 3, cancelled: 1 });
        assert.deepEqual(await idsOf(jobs), ['r1', 'next', 'held', 'r2']);
    });
});

describe('cancelling a job', { concurrency: 4 }, () => {
    it('works for scheduled, ready and retrying ones, may be repeated, and leaves other groups alone', async () => {
        const { queue, jobs, running } = await oneOfEach();
        for (const id of ['scheduled', 'ready', 'retrying']) {
            assert.deepEqual([outcome(await jobs.cancel(id)), outcome(await jobs.cancel(id))], [[200, 'cancelled', true], [200, 'cancelled', false]]);
        }
        for (const id of ['running', 'completed', 'dead']) assert.deepEqual(outcome(await jobs.cancel(id)), [409, id, undefined]);
        assert.equal((await ack(running, 'completed')).success, true);
        await hastenJobs(c.queen, queue);
        await c.queen.nothing(queue, A);
        assert.deepEqual(await counts(jobs), { ...NONE, cancelled: 4, completed: 2, dead: 1 });
        await c.queen.take(queue, ['completed', 'dead', 'retrying', 'running', 'cancelled', 'ready'], { ...B, ...wide(10) });
    });

    it('frees the id of a scheduled job, while that of a ready one stays a duplicate', async () => {
        const [queue, jobs] = await make(['ready']);
        await pushLater(queue, ['moved', 'now']);
        for (const id of ['ready', 'moved', 'now']) ok(await jobs.cancel(id));
        assert.deepEqual(await pushLater(queue, ['ready', 'moved']), ['duplicate', 'queued']);
        await c.queen.push(queue, ['now']);
        assert.deepEqual([ok(await jobs.get('moved')).state, ok(await jobs.get('now')).state], ['scheduled', 'ready']);
        await c.queen.take(queue, ['now'], { ...A, ...wide(5) });
    });

    it('holds for every later group if the queue has none yet', async () => {
        const [queue, jobs] = await make(jobIds(3));
        assert.equal(ok(await jobs.cancel('j1')).consumerGroup, null);
        const page = ok(await jobs.list());
        assert.deepEqual([page.consumerGroups, await counts(jobs)], [[], { ...NONE, ready: 2, cancelled: 1 }]);
        const { messages } = ok(await c.queen.get(`/api/v1/messages?queue=${queue}&status=cancelled`));
        assert.deepEqual(messages.map((m) => m.transactionId), ['j1']);
        assert.deepEqual(await idsOf((await make(['other']))[1]), ['other']);
        for (const group of [A, B, {}]) await c.queen.take(queue, ['j0', 'j2'], { ...group, ...wide(5) });
        assert.deepEqual(ok(await jobs.get('j1', B)).groups.map((g) => g.state), ['cancelled', 'cancelled', 'cancelled']);
    });

    it('holds only for a named group that has not started yet', async () => {
        const [queue, jobs] = await make(jobIds(2));
        assert.deepEqual(await counts(jobs, A), { ...NONE, ready: 2 });
        ok(await c.queen.post(`/api/v1/jobs/${queue}/j0/cancel?consumerGroup=a`));
        await c.queen.take(queue, ['j1'], { ...A, ...wide(5) });
        await c.queen.take(queue, ['j0', 'j1'], { ...B, ...wide(5) });
    });

    it('outlasts a seek to the end', async () => {
        const { queue, jobs } = await oneOfEach();
        ok(await jobs.cancel('retrying'));
        await seek(queue, { toEnd: true });
        assert.deepEqual(await counts(jobs), { ...NONE, scheduled: 1, dead: 1, cancelled: 2, completed: 3 });
        assert.deepEqual(await idsOf(jobs, { state: 'cancelled' }), ['retrying', 'cancelled']);
    });

    it('may be repeated for a replay whose original is gone', async () => {
        const [queue, jobs] = await make(['j']);
        await settle(queue, ['j'], 'dlq');
        ok(await c.queen.request('DELETE', `/api/v1/queues/${queue}/clear`));
        ok(await jobs.run('j'));
        for (const changed of [true, false]) assert.deepEqual(outcome(await jobs.cancel('j')), [200, 'cancelled', changed]);
    });

    it('ends an expired lease for good', async () => {
        const [queue, jobs] = await make(['j']);
        const [late] = (await c.queen.take(queue, ['j'], A)).messages;
        await hastenJobs(c.queen, queue, 'running');
        assert.deepEqual(outcome(await jobs.cancel('j')), [200, 'cancelled', true]);
        assert.equal((await ack(late, 'completed')).error, ERROR_LEASE);
        await c.queen.nothing(queue, A);
    });

    it('and a pop have exactly one winner, also the first pop of the queue', async () => {
        const ids = jobIds(30), [queue, jobs] = await make(ids), popped = [], cancelled = [];
        for (const id of ids) {
            const [pop, cancel] = await Promise.all([c.queen.pop(queue, A), jobs.cancel(id)]);
            if (pop.status === 200) popped.push(pop.json.messages[0].transactionId);
            assert.ok([200, 409].includes(cancel.status), cancel.text);
            if (cancel.status === 200) cancelled.push(id);
        }
        assert.deepEqual([...popped, ...cancelled].sort(), [...ids].sort());
    });
});

describe('running a job', { concurrency: 4 }, () => {
    it('makes a scheduled, retrying or dead one ready at once, and may be repeated', async () => {
        const { queue, jobs } = await oneOfEach({ encryptionEnabled: true });
        await settle(queue, ['ready'], 'completed');
        for (const id of ['scheduled', 'retrying', 'dead']) {
            assert.deepEqual([outcome(await jobs.run(id)), outcome(await jobs.run(id))], [[200, 'ready', true], [200, 'ready', false]]);
            const [message] = (await c.queen.take(queue, [id], A)).messages;
            assert.deepEqual([message.data, message.replayOf?.transactionId], [{ t: id }, id === 'dead' ? id : undefined]);
            assert.deepEqual(outcome(await jobs.run(id)), [409, 'running', undefined]);
            assert.equal((await ack(message, 'completed')).success, true);
        }
        for (const id of ['completed', 'cancelled']) assert.deepEqual(outcome(await jobs.run(id)), [409, id, undefined]);
        assert.deepEqual(await counts(jobs), { ...NONE, completed: 5, running: 1, cancelled: 1 });
        assert.deepEqual(await pushLater(queue, ['scheduled']), ['duplicate']);
    });

    it('delivers a dead one once after a seek back', async () => {
        const [queue, jobs] = await make(['done', 'dead']);
        await settle(queue, ['done'], 'completed');
        await settle(queue, ['dead'], 'dlq');
        await seek(queue, { timestamp: '2020-01-01T00:00:00Z' });
        ok(await jobs.all('run', 'dead'));
        assert.deepEqual(await counts(jobs), { ...NONE, ready: 2 });
        assert.deepEqual((await workOff(c.queen, queue, 2, { ...A, ...wide(1) })).flat().sort(), ['dead', 'done']);
        assert.deepEqual(await counts(jobs), { ...NONE, completed: 2 });
    });

    it('replays a dead one to its group alone', async () => {
        const [queue, jobs] = await make(['j']);
        for (const group of [A, B]) await settle(queue, ['j'], 'dlq', {}, group);
        ok(await jobs.run('j', A));
        await c.queen.nothing(queue, B);
        await settle(queue, ['j'], 'dlq', { error: 'again' });
        assert.deepEqual(ok(await jobs.get('j', A)).groups.map((g) => [g.state, g.lastError === 'again']), [['dead', true], ['dead', false]]);
    });
});

describe('a waiting poll', () => {
    it('wakes when a job is run', async () => {
        const { queue, jobs } = await oneOfEach({ leaseTime: HOUR });
        await settle(queue, ['ready'], 'completed');
        await c.queen.push(queue, ['ordered'], 'user');
        await postpone(queue, ['ordered']);
        for (const id of ['scheduled', 'retrying', 'dead', 'ordered']) {
            const poll = c.queen.take(queue, [id], A, { waitMs: 20000 });
            await quiet(c.instance);
            ok(await jobs.run(id));
            await poll;
        }
    });
});

describe('an action on all jobs in a state', { concurrency: 3 }, () => {
    const MANY = jobIds(1100);

    async function assertBulk(jobs, action, state, count, fields) {
        const before = await counts(jobs, fields);
        assert.equal(ok(await jobs.all(action, state, { dryRun: true, ...fields })).count, count);
        assert.deepEqual(await counts(jobs, fields), before);
        assert.deepEqual([ok(await jobs.all(action, state, fields)).count, ok(await jobs.all(action, state, fields)).count], [count, 0]);
    }

    it('changes that state alone', async () => {
        for (const [action, states, after] of [['cancel', ['scheduled', 'ready', 'retrying'], 'cancelled'], ['run', ['scheduled', 'retrying', 'dead'], 'ready']]) {
            const { jobs } = await oneOfEach();
            for (const state of states) {
                const before = await counts(jobs);
                await assertBulk(jobs, action, state, 1);
                assert.deepEqual(await counts(jobs), { ...before, [state]: 0, [after]: before[after] + 1 });
            }
        }
    });

    it('cancels many in steps, with and without a group', async () => {
        for (const group of [A, {}]) {
            const [queue, jobs] = await make(MANY);
            await assertBulk(jobs, 'cancel', 'ready', MANY.length, group);
            await c.queen.push(queue, ['after']);
            await c.queen.take(queue, ['after'], { ...A, ...wide(5) });
            assert.deepEqual(await counts(jobs), { ...NONE, cancelled: MANY.length, running: 1 });
        }
    });

    it('runs many scheduled ones in their order', async () => {
        const [queue, jobs] = await make([]);
        await pushLater(queue, MANY);
        assert.equal(ok(await jobs.all('run', 'scheduled')).count, MANY.length);
        assert.deepEqual((await workOff(c.queen, queue, MANY.length, wide(1000))).flat(), MANY);
    });

    it('runs many dead and retrying ones', async () => {
        const [queue, jobs] = await make(MANY);
        await settle(queue, MANY.slice(0, 550), 'dlq');
        await postpone(queue, MANY.slice(550));
        await assertBulk(jobs, 'run', 'dead', 550);
        await assertBulk(jobs, 'run', 'retrying', 550);
        assert.deepEqual(await idsOf(jobs, { state: 'ready', limit: 1000 }), MANY);
    });
});
