// A job's history, result, progress and cancel in queenctl jobs, push and work.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import { describe, it } from 'node:test';
import { HOUR, ackOf, jobIds, jobQueue, jobRoutes } from '../../lib/jobs.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { SECRET, sign } from '../../lib/tokens.mjs';
import { answer, hangUp, routeOf, startRelay } from '../docs/relay.mjs';
import { finish, jsonLines, start } from './program.mjs';
import { startHandler, startWorker } from './worker.mjs';

const shell = (script) => ['--', 'sh', '-c', script];

describe('queenctl', { concurrency: 3 }, () => {
    const c = useQueen();
    const ctl = (args, options) => finish(c, args, options);
    const show = async (queue, id = 'x') => (await jobRoutes(c.queen, queue).get(id)).json;
    const take = async (queue, consumerGroup = 'g', id = 'x') => (await c.queen.take(queue, [id], { consumerGroup, subscriptionMode: 'all', batch: 1, wait: true })).messages[0];
    const end = async (queue, group, status, rest) => c.queen.ack(ackOf(await take(queue, group), status, rest));
    const X = '{"transactionId":"x","payload":1}';

    it('work ends a cancelled command that ignores SIGTERM, and spares the others of its lease', async (t) => {
        const queue = await jobQueue(c.queen, [...'xyz'], { leaseTime: HOUR });
        const worker = startWorker(t, c, queue, ['--concurrency', '3', ...shell('[ $QUEEN_JOB_TRANSACTION_ID = y ] && trap "" TERM; echo $QUEEN_JOB_TRANSACTION_ID=$$; exec sleep 600')]);
        const pid = async (id) => Number((await worker.says(new RegExp(`${id}=(\\d+)\n`)))[1]);
        const pids = await Promise.all([...'xyz'].map(pid));
        assert.match((await ctl(['jobs', 'cancel', queue, 'y', '-y'], { code: 1 })).err, /--running/);
        await ctl(['jobs', 'cancel', queue, '--state', 'ready', '--running', '-y'], { code: 2 });
        assert.equal((await ctl(['jobs', 'cancel', queue, 'y', '--running', '-y'])).out, 'Job y is now cancelled.\n');
        assert.deepEqual(await worker.outcomes(1), ['y cancelled']);
        assert.deepEqual(pids.map((each) => fs.existsSync(`/proc/${each}`)), [true, false, true]);
    });

    it('work gives a URL the ids for progress and traces, and closes a cancelled request', async (t) => {
        const queue = await jobQueue(c.queen, ['x'], { leaseTime: HOUR }), handler = await startHandler(t, () => {});
        startWorker(t, c, queue, ['--post', handler.url]);
        const [{ headers, response }] = await handler.called(1);
        await c.queen.post(`/api/v1/jobs/${queue}/x/progress`, { leaseId: headers['queen-job-lease-id'], progress: 40 });
        const job = await show(queue);
        assert.deepEqual([job.progress, job.partitionId, String(job.offset)], [40, headers['queen-job-partition-id'], headers['queen-job-offset']]);
        await jobRoutes(c.queen, queue).cancel('x', { running: true });
        await until(() => response.destroyed, 'the request is closed', 60000);
    });

    it('work reports a job as cancelled that ends before its next renewal', async (t) => {
        const queue = await jobQueue(c.queen, ['x']), handler = await startHandler(t, () => {});
        const worker = startWorker(t, c, queue, ['--post', handler.url], { json: false });
        const [{ response }] = await handler.called(1);
        await jobRoutes(c.queen, queue).cancel('x', { running: true });
        response.end();
        assert.equal((await worker.says(/(\w+) x \(.*\n/))[1], 'cancelled');
        assert.doesNotMatch(worker.err, /may run again/);
    });

    it('push --wait stays with its group when the queue gets a second one', async () => {
        const queue = await jobQueue(c.queen, []), input = `${X}\n${X.replace('x', 'y')}\n`;
        await c.queen.nothing(queue, { consumerGroup: 'g', subscriptionMode: 'all' });
        const pushed = ctl(['push', queue, '--items', '--wait'], { input });
        const x = await take(queue);
        await take(queue, 'a-second');
        await c.queen.ack(ackOf(x, 'completed', { result: 1 }));
        await c.queen.ack(ackOf(await take(queue, 'g', 'y'), 'completed', { result: 2 }));
        assert.equal((await pushed).out, '1\n2\n');
    });

    it('jobs show prints the history and result of each group as text', async () => {
        const queue = await jobQueue(c.queen, ['x']);
        await end(queue, 'g', 'failed', { error: 'first\nline \x1b[2J' });
        await end(queue, 'g', 'completed', { result: { link: '\u009b2J' } });
        await end(queue, 'h', 'completed', { result: 'x'.repeat(70000) });
        const { out } = await ctl(['jobs', 'show', queue, 'x']);
        assert.match(out, /Group g: completed\n +attempts: 2\n +ended: .*\n +result: +{"link":"\\u009b2J"}\n +history: .* failed after \d.*\n +first\n +line \\u001b\[2J\n.* completed after/);
        assert.match(out, /Group h: completed\n.*\n.*\n +result: +dropped\n +history: .* completed after/);
    });

    it('jobs list shows the end, the duration and partitions', async () => {
        const queue = await jobQueue(c.queen, ['x']);
        await end(queue, 'g', 'completed');
        assert.match((await ctl(['jobs', queue])).out, /^x +completed +1 +ended .* ago +- +\S+ +\d+m?s$/m);
        await c.queen.push(queue, ['y'], 'ada');
        assert.match((await ctl(['jobs', queue, '--partition', 'ada'])).out, /^ID +STATE +ATTEMPTS +WHEN +ERROR +PAYLOAD +RAN +PARTITION\ny +ready .* ada\n$/);
        assert.match((await ctl(['jobs', queue, '--partition', 'ada'])).err, /^Jobs of all partitions: /);
    });

    it('jobs progress takes JSON or text, explains a refusal, and still lists a queue of that name', async (t) => {
        const queue = await jobQueue(c.queen, ['a/b é']), message = await take(queue, 'g', 'a/b é');
        const env = { QUEEN_JOB_QUEUE: queue, QUEEN_JOB_TRANSACTION_ID: 'a/b é', QUEEN_JOB_LEASE_ID: message.leaseId };
        for (const [value, shown] of [['{"a": 1}', '{"a":1}'], ['1],[2', '"1],[2"'], ['step \x1b', '"step \\u001b"']]) {
            assert.equal((await ctl(['jobs', 'progress', value], { env })).out, '');
            assert.ok((await ctl(['jobs', 'show', queue, 'a/b é'])).out.includes(`  progress: ${shown}\n`));
        }
        assert.match((await ctl(['jobs', 'progress', 'x'.repeat(2000)], { env, code: 1 })).err, /the limit is 1024/);
        assert.match((await ctl(['jobs', 'progress', ''], { env, code: 2 })).err, /a value is required/);
        assert.match((await ctl(['jobs', 'progress', '1'], { code: 2 })).err, /QUEEN_JOB_LEASE_ID/);
        await c.queen.ack(ackOf(message, 'completed'));
        assert.match((await ctl(['jobs', 'progress', '1'], { env, code: 1 })).err, /HTTP 409/);
        await c.queen.configure('progress', { profile: 'jobs' });
        t.after(() => c.queen.delete('progress'));
        assert.match((await ctl(['jobs', 'progress', '--state', 'dead'])).err, /^Jobs: 0/);
    });

    it('work --keep-result stores an answer as JSON or a string, or marks it as dropped', async (t) => {
        const deep = '['.repeat(510) + ']'.repeat(510), most = 'x'.repeat(65534);
        const cases = [['{"a": 1}\n', { a: 1 }], ['two\nlines\n', 'two\nlines'], ['', null], [Buffer.from([49, 0, 255]), '1\0\ufffd'], [deep, deep],
            [`"${most}"\n`, most], [`${most}x`], ['\x01'.repeat(20000)], ['1'.repeat(1 << 20)]];
        const queue = await jobQueue(c.queen, Object.keys(cases)), handler = await startHandler(t, ({ id }, response) => response.end(cases[id][0]));
        const { err } = await ctl(['work', queue, '--keep-result', '--until-empty', '--concurrency', '9', '--post', handler.url]);
        assert.equal(err.match(/result is too large/g).length, 3);
        for (const [id, [, expected]] of Object.entries(cases)) {
            const { state, result, resultDropped } = await show(queue, id);
            assert.deepEqual([id, state, result, resultDropped], [id, 'completed', expected ?? null, expected === undefined]);
        }
    });

    it('work --keep-result does not hold a huge output in memory', async () => {
        const queue = await jobQueue(c.queen, ['x']), peak = 'grep VmHWM /proc/$PPID/status >&2';
        const { err } = await ctl(['-c', `queenctl work ${queue} --keep-result --until-empty -- sh -c '${peak}; head -c 200M /dev/zero; ${peak}' >/dev/null`], { program: 'sh' });
        const [before, after] = err.match(/\d+(?= kB)/g);
        assert.ok(after - before < 50000, err);
        assert.equal((await show(queue)).resultDropped, true);
    });

    it('work stores no result unasked, and renews no lease of a short job', async (t) => {
        const queue = await jobQueue(c.queen, ['x', ...jobIds(5)]), routes = [];
        const url = await startRelay(t, c.instance.url, (request) => { routes.push(routeOf(request)); });
        const started = performance.now();
        await ctl(['work', queue, '--url', url, '--until-empty', '--', 'echo', '1']);
        assert.equal((await show(queue)).result, null);
        assert.ok(routes.filter((route) => ['lease', 'jobs'].includes(route)).length <= (performance.now() - started) / 5000);
    });

    it('push --wait prints the results in order, also of a delayed job and a duplicate', async (t) => {
        const queue = await jobQueue(c.queen, []), push = ['push', queue, '--wait', '--items', '--timeout', '1m'];
        startWorker(t, c, queue, ['--keep-result', ...shell('echo noise >&2; cat')]);
        const input = `{"payload":12345678901234567890,"delaySeconds":1}\n${X}\n{"payload":"\u009b","transactionId":"a/? %"}\n{"payload":2,"partition":"p"}`;
        assert.equal((await ctl(push, { input })).out, '12345678901234567890\n1\n"\\u009b"\nnull\n');
        assert.deepEqual(jsonLines((await ctl([...push, '--json'], { input: X })).out).map((job) => [job.state, job.result]), [['completed', 1]]);
        assert.match((await ctl(push, { input: `{"payload":"${'x'.repeat(70000)}"}`, warns: true })).err, /result was dropped/);
    });

    it('push --wait outlasts an outage, and fails if the job dies, is cancelled or takes too long', async (t) => {
        const faults = [hangUp, answer(503, {})];
        const url = await startRelay(t, c.instance.url, (request, response) => request.url.includes('wait=true') && faults.shift()?.(response));
        for (const [error, act] of [
            [/job x is dead: fatal/, (queue) => end(queue, 'g', 'dlq', { error: 'fatal' })],
            [/job x is cancelled/, (queue) => take(queue).then(() => jobRoutes(c.queen, queue).cancel('x', { running: true }))],
        ]) {
            const queue = await jobQueue(c.queen, []);
            const [{ err }] = await Promise.all([ctl(['push', queue, '--wait', '--items', '--url', url], { input: X, code: 1 }), act(queue)]);
            assert.match(err, error);
        }
        const queue = await jobQueue(c.queen, []);
        assert.match((await ctl(['push', queue, '--wait', '--timeout', '1'], { input: '1', code: 3 })).err, /stays in the queue/);
        const waiting = start(c, ['push', queue, '--wait', '--timeout', '1m']);
        waiting.child.stdin.end('1');
        await until(() => waiting.err.includes('Pushed 1'), 'it waits');
        waiting.child.kill();
        assert.equal((await waiting.ended).child.signalCode, 'SIGTERM');
    });

    it('push --wait says that a message of a partition has no result', async () => {
        const queue = await jobQueue(c.queen, []);
        const [{ err }] = await Promise.all([ctl(['push', queue, '--items', '--partition', 'p', '--wait'], { input: X }), end(queue, 'g', 'completed')]);
        assert.match(err, /only jobs without a partition have a result/);
    });

    it('push --wait pushes nothing that it cannot follow', async () => {
        const ordered = unique(), queue = await jobQueue(c.queen, ['x']);
        await c.queen.configure(ordered, {});
        assert.match((await ctl(['push', ordered, '--wait'], { input: '1', code: 1 })).err, /not a job queue/);
        for (const group of 'gh') await end(queue, group, 'completed', { result: group });
        for (const words of [['--wait'], ['--timeout', '5'], ['--wait', '-g', 'g', '--timeout', '0']]) await ctl(['push', queue, ...words], { input: '1', code: 2 });
        assert.equal((await ctl(['push', queue, '--wait', '--items', '-g', 'h'], { input: X })).out, '"h"\n');
        for (const each of [ordered, queue]) await c.queen.nothing(each, { consumerGroup: 'g' });
    });
});

describe('queenctl work with tokens, tenants and a small body limit', () => {
    const c = useQueen({ workers: 1, env: { JWT_ENABLED: 'true', JWT_SECRET: SECRET, QUEEN_TENANCY_HEADER: 'true', QUEEN_MAX_BODY_BYTES: '8192' } });

    /* Runs one job, with the broker named only by options. */
    async function workOnce(args) {
        const token = await sign({ role: 'admin' }), broker = ['--url', c.instance.url.replace('//', '//user:private@'), '--tenant', randomUUID(), '--token', token];
        const ctl = ([command, ...rest], input) => finish(c, [command, ...broker, ...rest], { input, env: { QUEENCTL_URL: `${c.instance.url}/elsewhere` } });
        await ctl(['configure', 'q', 'profile=jobs']);
        await ctl(['push', 'q'], '1');
        const { out, err } = await ctl(['work', 'q', '--until-empty', ...args]);
        return { out, err, token, state: JSON.parse((await ctl(['jobs', 'q', '--json'])).out).jobs[0].state };
    }

    it('lets a command report progress, and gives it credentials only with --pass-token', async () => {
        const { out, err, token } = await workOnce(shell('env; queenctl jobs progress 40'));
        assert.match(err, /exit code 4: .*--pass-token/);
        assert.ok(!out.includes(token) && !out.includes('private@'));
        assert.equal(JSON.parse((await workOnce(['--pass-token', ...shell('queenctl jobs progress 40 --json')])).out).stored, true);
    });

    it('completes a job whose result exceeds the body limit', async () => {
        const { state, err } = await workOnce(['--keep-result', '--', 'seq', '5000']);
        assert.equal(state, 'completed');
        assert.match(err, /result is too large/);
    });
});
