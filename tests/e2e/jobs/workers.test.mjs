// The list of workers, and the heartbeat of queenctl work.
import assert from 'node:assert/strict';
import { hostname } from 'node:os';
import { describe, it } from 'node:test';
import { passTime } from '../../lib/internals/workers.mjs';
import { HOUR, jobQueue, jobRoutes, wide } from '../../lib/jobs.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { finish } from '../ctl/program.mjs';
import { startHandler, startWorker } from '../ctl/worker.mjs';
import { hangUp, routeOf, startRelay } from '../docs/relay.mjs';

const c = useQueen();
const api = async (path) => (await c.queen.get(`/api/v1/${path}`)).json;
const listed = async (queue) => (await api(`workers?queue=${queue}`)).workers;
const becomes = (queue, test) => until(async () => (await listed(queue)).find(test), `${test}`, 60000);
const beat = (queue, more, id = queue) => c.queen.post(`/api/v1/workers/${id}`, { kind: 'test', host: 'h', queues: [{ queue }], ...more });

describe('a runner', () => {
    it('is listed, and shown with its job, until it has stopped', async (t) => {
        const queue = await jobQueue(c.queen, []), other = await jobQueue(c.queen, []);
        const slow = await startHandler(t, () => {}), runner = startWorker(t, c, queue, [other, '--concurrency', '2', '--post', slow.url]);
        await c.queen.pushItems([{ queue, transactionId: 'a', payload: { to: 'x' } }]);
        const found = await becomes(other, ({ running }) => running === 1), worker = { id: found.id, host: hostname(), pid: runner.child.pid };
        assert.deepEqual(found, { ...found, ...worker, kind: 'runner', state: 'working', queues: [queue, other], consumerGroups: ['g', 'g'], concurrency: 2 });
        for (const job of [await api(`jobs/${queue}/a`), (await api(`jobs/${queue}`)).jobs[0], (await api(`resources/jobs?queue=${queue}`)).running[0]]) {
            assert.deepEqual([job.worker, job.data], [worker, { to: 'x' }]);
        }
        assert.match((await finish(c, ['workers', queue])).out, new RegExp(`${worker.pid} +runner +working +1 +2 .*${queue}`));
        for (const args of [[queue], ['show', queue, 'a']]) assert.ok((await finish(c, ['jobs', ...args])).out.includes(`${worker.host}:${worker.pid}`));
        runner.child.kill();
        await becomes(queue, ({ state }) => state === 'stopping');
        slow.calls[0].response.end();
        await runner.ended;
        await until(async () => (await listed(queue)).length === 0, 'the goodbye');
    });

    it('is lost after a kill, and its queue has no worker although its lease is live', async (t) => {
        const queue = await jobQueue(c.queen, ['a', 'b'], { leaseTime: HOUR });
        const runner = startWorker(t, c, queue, ['--post', (await startHandler(t, () => {})).url]);
        await becomes(queue, ({ running }) => running === 1);
        runner.child.kill('SIGKILL');
        await runner.ended;
        await passTime(c.instance, queue, 70);
        assert.deepEqual([(await listed(queue))[0].state, (await api(`jobs/${queue}/a`)).state], ['lost', 'running']);
        assert.deepEqual((await api(`resources/queues/${queue}/why`)).findings.map(({ state }) => state), ['no_worker']);
    });

    const FAULTS = { 404: (response) => response.writeHead(404).end(), 403: (response) => response.writeHead(403).end(), 'a hang-up': hangUp, silence() {} };
    for (const [fault, fail] of Object.entries(FAULTS)) {
        it(`works on quietly if its heartbeats meet ${fault}`, async (t) => {
            let beats = 0;
            const queue = await jobQueue(c.queen, ['a', 'b']), url = await startRelay(t, c.instance.url, (request, response) => {
                if (routeOf(request) !== 'workers') return false;
                fail(response);
                return ++beats;
            });
            const { err } = await finish(c, ['work', queue, '--until-empty', '--url', url, '--', 'true']);
            assert.doesNotMatch(err, /broker|warning/);
            assert.deepEqual([(await api(`jobs/${queue}`)).counts.completed, beats > 0], [2, true]);
        });
    }
});

describe('a heartbeat', () => {
    it('names the worker of a job in a partition, and cannot undo a goodbye', async () => {
        const queue = await jobQueue(c.queen, []);
        await c.queen.pushItems([{ queue, partition: 'eu', transactionId: 'a', payload: 'x'.repeat(20000) }]);
        const { leaseId } = await c.queen.take(queue, ['a'], wide(1));
        assert.equal((await jobRoutes(c.queen, queue).list()).json.jobs[0].worker, undefined);
        await beat(queue, { pid: 7, leases: [leaseId] });
        const [job] = (await api(`resources/jobs?queue=${queue}`)).running;
        assert.deepEqual([job.worker, job.data, job.dataOmitted], [{ id: queue, host: 'h', pid: 7 }, null, true]);
        assert.deepEqual((await listed(queue)).map((w) => [w.consumerGroups, w.running, JSON.stringify(w).includes(leaseId)]), [[[null], 1, false]]);
        for (const state of ['stopped', 'working']) await beat(queue, { state });
        assert.deepEqual(await listed(queue), []);
    });

    it('is refused with the field that is wrong', async () => {
        const queue = unique();
        for (const [body, error, id] of [
            [{}, /id.*64/, 'x'.repeat(65)], [{ host: null }, /host/], [{ host: 'x'.repeat(256) }, /host.*255/], [{ kind: 'a\n' }, /kind/],
            [{ pid: -1 }, /pid/], [{ state: 'lost' }, /state/], [{ queues: [] }, /queues/], [{ queues: [{}] }, /queue/], [{ queues: [queue] }, /queues/],
            [{ queues: Array(1001).fill({ queue }) }, /queues.*1000/], [{ leases: Array(2001).fill('l') }, /leases.*2000/], [{ leases: [null] }, /leases/],
        ]) {
            const { status, text } = await beat(queue, body, id);
            assert.ok(status === 400 && error.test(text), `${error}: ${status} ${text}`);
        }
        assert.deepEqual(await listed(queue), []);
    });
});
