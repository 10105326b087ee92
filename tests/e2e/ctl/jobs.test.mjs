// queenctl jobs, dead letters by cause, and the reports of a queue whose jobs fail.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { HOUR, ackOf, jobIds, jobQueue, jobRoutes, wide, workOff } from '../../lib/jobs.mjs';
import { until, useQueen } from '../../lib/queen.mjs';
import { finish, jsonLines, start } from './program.mjs';

const c = useQueen();
const ctl = (args, options) => finish(c, args, options);
const json = async (...args) => jsonLines((await ctl([...args, '--json'])).out);
const group = (consumerGroup) => ({ consumerGroup, subscriptionMode: 'all' });
const slowQueue = (ids) => jobQueue(c.queen, ids, { retryDelay: 1000 * HOUR, retryDelayMax: 1000 * HOUR, leaseTime: HOUR });
const counts = async (queue, consumerGroup) => (await jobRoutes(c.queen, queue, { consumerGroup }).list()).json.counts;

/* The group takes a job for each [status, error], and leaves those without a status running. */
async function work(queue, name, outcomes) {
    const { messages } = (await c.queen.pop(queue, { ...group(name), ...wide(outcomes.length) })).json;
    assert.equal(messages.length, outcomes.length);
    for (const [i, [status, error]] of outcomes.entries()) {
        if (status) assert.equal((await c.queen.post('/api/v1/ack', ackOf(messages[i], status, { error }))).status, 200);
    }
}

/* A queue with a job in each state, whose id is that state. */
async function everyState() {
    const queue = await slowQueue(['completed', 'dead', 'retrying', 'running', 'cancelled', 'ready']);
    await c.queen.pushItems([{ queue, transactionId: 'scheduled', payload: { to: 'ann' }, delaySeconds: HOUR }]);
    await work(queue, 'g', [['completed'], ['dlq', 'first\nlast \x1b[2J'], ['failed', 'busy'], []]);
    await jobRoutes(c.queen, queue).cancel('cancelled');
    return queue;
}

describe('queenctl jobs', () => {
    it('lists jobs by state, in pages', async () => {
        const queue = await everyState();
        const { out, err } = await ctl(['jobs', queue]);
        assert.equal(err, 'Jobs: 1 scheduled, 1 ready, 1 running, 1 retrying, 1 completed, 1 dead, 1 cancelled.\n');
        for (const row of [/^running +running +1 +started .* ago/m, /^retrying +retrying +1 +due in .* busy/m, /^scheduled .* due in .*{"to":"ann"}$/m]) assert.match(out, row);
        assert.doesNotMatch(out, /partition|Default|__/i);
        assert.deepEqual((await json('jobs', 'list', queue, '--state', 'dead'))[0].jobs.map((job) => job.transactionId), ['dead']);
        const after = (await ctl(['jobs', queue, '--limit', '6'])).err.match(/--after (\S+)/)[1];
        assert.match((await ctl(['jobs', queue, '--after', after])).out, /^ID .*\ncompleted .*\n$/);
    });

    it('stops counting retries at 10,000, except with --json', async () => {
        const queue = await slowQueue(jobIds(10001));
        for (let left = 10001; left > 0;) {
            const { messages } = (await c.queen.pop(queue, { ...group('g'), ...wide(1000) })).json;
            await c.queen.post('/api/v1/ack/batch', { consumerGroup: 'g', acknowledgments: messages.map((message) => ackOf(message, 'failed')) });
            left -= messages.length;
        }
        assert.match((await ctl(['jobs', queue])).err, /^Jobs: 0 scheduled, 0 ready, 0 running, 10000\+ retrying, 0 dead, 0 cancelled\./);
        assert.equal((await json('jobs', queue))[0].counts.retrying, 10001);
    });

    it('lists a job with a large payload and a long error', async () => {
        const queue = await slowQueue(['failed']);
        await c.queen.pushItems([{ queue, transactionId: 'large', payload: 'p'.repeat(3000) }]);
        await work(queue, 'g', [['dlq', 'e'.repeat(1500)]]);
        const { out } = await ctl(['jobs', queue]);
        for (const row of [/^failed +dead .* eee/m, /^large +ready .*"ppp/m]) assert.match(out, row);
    });

    it('shows a job in each group, and changes it in one', async () => {
        const queue = await everyState();
        await work(queue, undefined, [['completed'], ['completed']]);
        const { out } = await ctl(['jobs', 'show', queue, 'dead']);
        assert.match(out, /Group g: dead\n {2}attempts: 1\n.*\n {2}error: +first\n +last \\u001b\[2J\n/);
        assert.match(out, /Consumers without a group: completed/);
        assert.doesNotMatch(out, /partition|Default|__/i);
        for (const words of [[queue], ['run', queue, 'dead']]) assert.match((await ctl(['jobs', ...words], { code: 2 })).err, /--group is required/);
        assert.equal((await ctl(['jobs', 'run', queue, 'dead', '-g', 'g'])).out, 'Job dead is now ready.\n');
        assert.deepEqual((await json('jobs', 'show', queue, 'dead'))[0].groups.map((g) => g.state).sort(), ['completed', 'ready']);
    });

    it('runs and cancels several ids, and goes on after one that is refused', async () => {
        const queue = await everyState(), odd = 'a/b ?%é';
        await c.queen.push(queue, [odd]);
        await ctl(['jobs', 'cancel', queue, odd], { code: 1 });
        assert.equal((await ctl(['jobs', 'cancel', queue, odd, '--dry-run'])).out, `Job ${odd} is ready.\n`);
        assert.match((await ctl(['jobs', 'cancel', queue, 'running', odd, 'ready', '--yes'], { code: 1 })).err, /running: the job is running/);
        assert.match((await ctl(['jobs', 'run', queue, 'dead', 'typo', 'retrying', 'scheduled'], { code: 5 })).err, /typo: Job not found/);
        assert.deepEqual((await workOff(c.queen, queue, 3, group('g'))).flat().sort(), ['dead', 'retrying', 'scheduled']);
        assert.equal((await counts(queue)).cancelled, 3);
    });

    it('changes all jobs in a state only when that is confirmed', async () => {
        const queue = await everyState(), run = ['jobs', 'run', queue, '--state', 'dead'];
        await ctl(run, { code: 1 });
        assert.match((await ctl([...run, '--dry-run'])).err, /Jobs to run: 1 dead/);
        assert.equal((await ctl([...run, '--yes'])).out, 'Jobs made ready: 1.\n');
        assert.equal((await json('jobs', 'cancel', queue, '--state', 'ready', '--yes'))[0].count, 2);
        for (const words of [[queue, '--state', 'failed'], ['show', queue], ['cancel', queue, '-y'], ['run', queue, ''], ['run', queue, 'a', '--state', 'dead']]) {
            await ctl(['jobs', ...words], { code: 2 });
        }
        await ctl(['jobs', `${queue}-typo`], { code: 5 });
    });

    for (const [state, delaySeconds] of [['ready', undefined], ['scheduled', 3600]]) {
        it(`cancels no ${state} job that was pushed while it asked`, async (t) => {
            const queue = await slowQueue([]), push = (transactionId) => c.queen.pushItems([{ queue, transactionId, payload: 1, delaySeconds }]);
            await c.queen.nothing(queue, { consumerGroup: 'g' });
            await push('shown');
            const asking = start(c, ['-qec', `queenctl jobs cancel ${queue} --state ${state}`, '/dev/null'], { program: 'script' });
            t.after(() => asking.child.kill('SIGKILL'));
            await until(() => asking.out.includes('Continue?'), () => asking.out);
            await push('later');
            asking.child.stdin.end('y\n');
            assert.match((await asking.ended).out, /Jobs cancelled: 1\./);
            assert.match((await ctl(['jobs', queue, '--state', state])).out, /later/);
        });
    }
});

describe('queenctl dlq reasons', () => {
    it('groups by cause, and its rows select dead letters', async () => {
        const queue = await slowQueue(jobIds(6));
        await work(queue, 'g', ['no order 4711', 'no order 4712', 'no order 4713', 'no user u1', 'no user u2', 'other'].map((error) => ['dlq', error]));
        const rows = [...(await ctl(['dlq', 'reasons', queue])).out.matchAll(/^ +(\d) +\S+ +\S+ +(.*)/gm)].map((match) => match.slice(1));
        assert.deepEqual(rows, [['3', 'no order <*>'], ['2', 'no user <*>'], ['1', 'other']]);
        assert.equal((await json('dlq', 'reasons', queue))[0].total, 6);
        assert.equal((await json('dlq', 'reasons', queue, '--by', 'cause'))[0].total, 3);
        assert.match((await ctl(['dlq', 'reasons', queue, '--by', 'reason'])).out, /REASON\n.* no order 4711\n/);
        for (const option of ['--cause', '--reason']) assert.equal((await json('dlq', 'list', queue, option, rows[0][1]))[0].total, 3);
        assert.equal((await json('dlq', 'replay', queue, '--cause', rows[0][1], '--limit', '1', '--yes'))[0].remaining, 2);
        assert.equal((await json('dlq', 'replay', queue, '--cause', rows[0][1], '--yes'))[0].replayed, 2);
        assert.equal((await json('dlq', 'purge', queue, '--cause', rows[1][1], '--yes'))[0].deleted, 2);
        assert.equal((await counts(queue)).dead, 1);
    });

    it('purges by an exception only when it is given as a cause', async () => {
        const queue = await slowQueue(jobIds(2));
        await work(queue, 'g', ['KeyError: a', 'ValueError: b'].map((last) => ['dlq', `Traceback (most recent call last):\n  File "x"\n${last}`]));
        const cause = (await ctl(['dlq', 'reasons', queue])).out.match(/Z +(.*KeyError.*)/)[1];
        assert.match((await ctl(['dlq', 'purge', queue, '--reason', cause, '--yes'])).err, /use --cause/);
        assert.equal((await json('dlq', 'purge', queue, '--cause', cause, '--yes'))[0].deleted, 1);
    });
});

describe('the reports of a job queue', () => {
    const failing = async (queue) => (await c.queen.get('/api/v1/resources/attention?limit=1000')).json.findings
        .filter((f) => f.queue === queue && f.state === 'jobs_failing').map((f) => [f.consumerGroup, f.count]);

    it('has metrics that agree with the job routes', async () => {
        const queue = await everyState(), unread = await slowQueue(['a', 'b']);
        await until(async () => (await c.queen.post('/api/v1/stats/refresh', {})).json.queuesUpdated > 0, 'a measurement');
        const { text } = await c.queen.get('/metrics/prometheus');
        const samples = (start) => Object.fromEntries([...text.matchAll(new RegExp(`^${start},\\w+="(\\w+)"} (\\d+)$`, 'gm'))].map((m) => [m[1], Number(m[2])]));
        assert.deepEqual(samples(`queen_jobs{queue="${queue}",group="g"`), await counts(queue));
        assert.deepEqual(samples(`queen_jobs{queue="${unread}"`), await counts(unread));
        assert.deepEqual(samples(`queen_jobs_recent{queue="${queue}",group="g"`), { completed: 1, failed: 2 });
    });

    it('reports the group whose jobs are retrying, until the retries succeed', async () => {
        const queue = await slowQueue(jobIds(6));
        await workOff(c.queen, queue, 6, group('healthy'));
        await work(queue, 'postponing', Array(6).fill(['retry']));
        await work(queue, 'g', Array(4).fill(['failed']));
        assert.deepEqual(await failing(queue), []);
        await work(queue, 'g', [['failed'], ['completed']]);
        assert.deepEqual(await failing(queue), [['g', 5]]);
        await jobRoutes(c.queen, queue, { consumerGroup: 'g' }).all('run', 'retrying');
        await workOff(c.queen, queue, 5, group('g'));
        assert.deepEqual(await failing(queue), []);
    });

    it('reports dying jobs after a healthy past, until newer ones succeed', async () => {
        const queue = await slowQueue(jobIds(100));
        await workOff(c.queen, queue, 100, group('g'));
        await c.queen.push(queue, jobIds(21, 'k'));
        await work(queue, 'g', Array(11).fill(['dlq']));
        assert.deepEqual(await failing(queue), [['g', 11]]);
        await workOff(c.queen, queue, 10, group('g'));
        assert.deepEqual(await failing(queue), []);
    });

    it('is misled neither way by running jobs', async () => {
        const queue = await slowQueue(jobIds(30));
        await workOff(c.queen, queue, 30, group('healthy'));
        await work(queue, 'g', [...Array(6).fill(['failed']), ...Array(24).fill([])]);
        await c.queen.push(queue, jobIds(20, 'k'));
        await work(queue, 'healthy', [...Array(14).fill([]), ...Array(6).fill(['failed'])]);
        assert.deepEqual(await failing(queue), [['g', 6]]);
    });
});
