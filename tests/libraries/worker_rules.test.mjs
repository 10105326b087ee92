// The Node worker's rules about time and failed requests. No broker runs.
// tests/clients/libraries/test_worker_rules.py has the same cases.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { JobPostponed, Jobs } from '../../app/clients/node/index.mjs';
import { delay, refuse, ScriptedWorker } from './scripted_worker.mjs';

const QUICK = { ms: 1 };
const LONG = { ms: 100_000 };

const stoppedIds = (rig) => rig.started.filter(({ signal }) => signal.aborted).map(({ id }) => id);
const logged = (rig, text) => rig.log.filter((line) => line.includes(text)).length;

describe('an ack', () => {
    it('is repeated for the length of a lease, without asking for jobs again', async (t) => {
        const rig = new ScriptedWorker(t);
        rig.routes.ack = refuse(503);
        rig.add('a', QUICK);
        await rig.pass(59);
        assert.equal(rig.worker.healthy(), false);
        assert.equal(rig.log.length, 1);

        await rig.pass(7);
        assert.equal(rig.worker.healthy(), true);
        assert.equal(logged(rig, 'The ack of the job a of mail failed'), 1);
        assert.equal(rig.sent('ack').filter(({ next }) => next).length, 1);
    });

    for (const error of ['timeout: not applied', 'outcome_unknown: send it again']) {
        it(`is repeated alone for the length of a lease after ${error.split(':')[0]}`, async (t) => {
            const rig = new ScriptedWorker(t);
            const errors = { refused: 'invalid or expired lease', slow: error, stuck: error };
            const resultOf = ({ transactionId: id }) => ({ success: !errors[id], error: errors[id] });
            const timesSent = (id) => rig.acks.filter((ack) => ack === `${id} completed`).length;
            rig.routes.ack = ({ acknowledgments }) => acknowledgments.map(resultOf);
            for (const id of ['done', 'slow', 'refused', 'stuck']) rig.add(id, QUICK);
            await rig.pass(10);
            delete errors.slow;
            await rig.pass(49);
            assert.deepEqual([timesSent('done'), timesSent('refused')], [1, 1]);
            assert.ok(timesSent('slow') > 1 && timesSent('stuck') > timesSent('slow'));
            assert.equal(rig.worker.healthy(), false);

            await rig.pass(7);
            assert.equal(rig.worker.healthy(), true);
            const failures = ['slow', 'refused', 'stuck'].map((id) => logged(rig, `job ${id} of mail failed`));
            assert.deepEqual(failures, [0, 1, 1]);
            assert.equal(rig.sent('ack').filter(({ next }) => next).length, 1);
        });
    }

    it('loses only the result that the broker refuses', async (t) => {
        const rig = new ScriptedWorker(t);
        const accept = rig.routes.ack;
        const stored = [];
        rig.routes.ack = (body) => {
            const results = body.acknowledgments.map(({ result }) => result);
            if (results.includes('large')) return refuse(413)();
            stored.push(...results);
            return accept(body);
        };
        rig.add('a', { ms: 1, result: 'large' });
        rig.add('b', { ms: 1, result: 'small' });
        await rig.pass(1);
        assert.deepEqual(stored.sort(), ['small', undefined]);
        assert.equal(logged(rig, 'The result of a job was not stored'), 1);
    });

    const ENDINGS = [
        ['keeps the lease', { success: true }, 2],
        ['releases the lease', { success: true, leaseReleased: true }, 1],
        ['is refused', { success: false }, 1],
    ];
    for (const [ending, result, starts] of ENDINGS) {
        it(`that ${ending} lets ${starts} of two ordered messages run`, async (t) => {
            const rig = new ScriptedWorker(t);
            rig.routes.ack = () => [result];
            for (const id of 'ab') rig.add(id, QUICK, { partitionId: 'shared' });
            await rig.pass(2);
            assert.equal(rig.started.length, starts);
            assert.equal(rig.sent('pop').at(-1).queues[0].batch, 10, 'all slots are free again');
        });
    }
});

describe('a lease', () => {
    it('runs out a minute after the sending of its last good renewal', async (t) => {
        const rig = new ScriptedWorker(t);
        rig.routes.lease = () => delay(4000).then(() => ({ success: true }));
        rig.add('a', LONG);
        await rig.pass(15);
        rig.routes.lease = refuse(503);
        await rig.pass(54);
        assert.deepEqual([stoppedIds(rig), rig.worker.healthy()], [[], false]);

        await rig.pass(2);
        assert.deepEqual([stoppedIds(rig), logged(rig, 'has lost its lease')], [['a'], 1]);
        await rig.pass(30);
        assert.deepEqual(rig.acks, ['a retry']);
    });

    it('ignores the failure of a renewal that a later one has overtaken', async (t) => {
        const rig = new ScriptedWorker(t);
        const renew = rig.routes.lease;
        rig.routes.lease = () => delay(15_000).then(refuse(503));
        rig.add('a', LONG);
        await rig.pass(11);
        rig.routes.lease = renew;
        await rig.pass(15);
        assert.equal(rig.worker.healthy(), true);
    });

    it('stops a cancelled job in silence, and no other', async (t) => {
        const rig = new ScriptedWorker(t);
        rig.routes.lease = () => ({ success: true, jobs: ['kept'] });
        rig.routes.jobs = () => ({ state: 'cancelled' });
        rig.add('kept', LONG);
        rig.add('cancelled', LONG);
        rig.add('ordered', LONG, { partition: 'named' });
        await rig.pass(11);
        assert.deepEqual([stoppedIds(rig), rig.log], [['cancelled'], []]);
    });

    it('that is refused stops its jobs, and logs each once', async (t) => {
        const rig = new ScriptedWorker(t);
        rig.routes.lease = () => ({ success: false });
        for (const id of 'ab') rig.add(id, LONG);
        await rig.pass(31);
        assert.deepEqual([stoppedIds(rig), logged(rig, 'has lost its lease')], [['a', 'b'], 2]);
        assert.equal(rig.worker.healthy(), true);
    });
});

describe('a heartbeat', () => {
    it('is sent every ten seconds, within two of a change, and at the end', async (t) => {
        const rig = new ScriptedWorker(t);
        await rig.pass(21);
        rig.add('a', LONG);
        await rig.pass(2);
        assert.deepEqual(rig.sent('workers').map(({ running }) => running), [0, 0, 0, 1]);
        rig.worker.stop();
        await rig.pass(5);
        assert.equal(rig.sent('workers').at(-1).state, 'stopped');
    });

    for (const [status, healthy] of [[503, false], [403, true]]) {
        it(`that gets ${status} has five quick tries, and healthy() is ${healthy}`, async (t) => {
            const rig = new ScriptedWorker(t);
            const accept = rig.routes.workers;
            rig.routes.workers = refuse(status);
            await rig.pass(17);
            assert.deepEqual([rig.sent('workers').length, rig.worker.healthy()], [5, healthy]);
            rig.routes.workers = accept;
            await rig.pass(4);
            assert.deepEqual([rig.sent('workers').length, rig.worker.healthy()], [6, true]);
        });
    }
});

describe('a suspect', () => {
    it('pauses fetching for five seconds, and keeps other expired jobs away', async (t) => {
        const rig = new ScriptedWorker(t);
        rig.add('suspect', LONG, { leaseExpiries: 2 });
        await rig.pass(1);
        rig.add('expired', QUICK, { leaseExpiries: 1 });
        rig.add('fresh', QUICK);
        await rig.pass(3);
        assert.equal(rig.ready.length, 2);

        await rig.pass(2);
        assert.deepEqual(rig.acks, ['expired retry', 'fresh completed']);
        assert.equal(rig.sent('ack')[0].acknowledgments[0].delaySeconds, 3);
    });
});

describe('a worker', () => {
    it('holds at most 8 MiB of jobs ahead, for as long as they come', async (t) => {
        const rig = new ScriptedWorker(t, { concurrency: 2 });
        const accept = rig.routes.ack;
        const waiting = [];
        rig.routes.ack = async (body) => {
            await delay(10);
            const answer = accept(body);
            waiting.push(120 - rig.ready.length - rig.started.length);
            return answer;
        };
        const payload = { ms: 1, text: 'x'.repeat(1 << 19) };
        for (let i = 0; i < 120; i++) rig.add(`${i}`, payload);
        await rig.pass(10);
        assert.equal(rig.started.length, 120);
        assert.ok(Math.max(...waiting) <= 16 + 2, `${waiting}`);
        assert.ok(Math.max(...waiting.slice(-15)) > 2, `${waiting}`);
    });

    it('says once that it is stuck, and once that it no longer is', async (t) => {
        const rig = new ScriptedWorker(t, { concurrency: 2, timeoutSeconds: 1, holdSlots: true });
        const report = () => [rig.worker.healthy(), rig.sent('workers').at(-1).queues[0].stuck];
        rig.add('hung', LONG);
        rig.add('cleaning up', { ms: 1500 });
        await rig.pass(10);
        assert.deepEqual([...report(), logged(rig, 'is stuck')], [true, false, 0]);

        rig.add('also hung', LONG);
        await rig.pass(10);
        assert.deepEqual(report(), [false, true]);

        await rig.pass(85);
        assert.deepEqual(report(), [true, false]);
        assert.deepEqual([logged(rig, 'is stuck'), logged(rig, 'jobs of mail again')], [1, 1]);
    });
});

it('around can tell a postponement from an error', async () => {
    const jobs = new Jobs();
    const fake = jobs.fake();
    const mail = jobs.define('mail');
    let thrown;
    const around = (_job, run) => run().catch((error) => {
        thrown = error;
    });
    await mail.add(1);
    await fake.run([mail.handle((_payload, job) => job.attempt === 1 && job.postpone(60))], { around });
    assert.ok(thrown instanceof JobPostponed);
    assert.equal(thrown.name, 'JobPostponed');
});
