// The Node worker fetches ahead while its jobs are quick.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Heartbeat } from '../../app/clients/node/worker/heartbeat.mjs';
import { delay, ScriptedWorker } from './scripted_worker.mjs';

const unstartedAcks = (rig) => rig.sent('ack').flatMap((body) => body.acknowledgments).filter((ack) => ack.unstarted);
const largestBatch = (rig) => Math.max(...rig.sent('ack').map(({ next }) => next?.queues[0].batch ?? 0));

/** A worker whose acks take 10 ms, with a job for each of the durations. */
function workerWith(t, concurrency, durations) {
    const rig = new ScriptedWorker(t, { concurrency });
    const accept = rig.routes.ack;
    rig.routes.ack = (body) => delay(10).then(() => accept(body));
    durations.forEach((ms, i) => rig.add(`${i}`, { ms }));
    return rig;
}

describe('a handler by queue name', () => {
    it('gets no prefetched job below 50 jobs a second, so a cancelled job never starts', async (t) => {
        const rig = workerWith(t, 1, Array(100).fill(12));
        await rig.pass(3);
        assert.deepEqual([rig.started.length, largestBatch(rig)], [100, 1]);
    });

    it('gets prefetched jobs above that rate', async (t) => {
        const rig = workerWith(t, 1, Array(150).fill(1));
        await rig.pass(3);
        assert.ok(largestBatch(rig) > 10);
    });
});

describe('a job is given back as unstarted', () => {
    const tenLongAfter = (quick) => [...Array(quick).fill(1), ...Array(10).fill(100_000)];

    it('when long jobs fill the slots', async (t) => {
        const rig = workerWith(t, 2, tenLongAfter(200));
        await rig.pass(3);
        assert.equal(rig.started.length, 202);
        assert.deepEqual(unstartedAcks(rig).map(({ status }) => status), Array(8).fill('retry'));
    });

    it('at a stop, unlike the jobs that the stop interrupts', async (t) => {
        const rig = workerWith(t, 2, tenLongAfter(200));
        await rig.pass(1);
        assert.equal(unstartedAcks(rig).length, 0);
        rig.worker.stop();
        await rig.pass(0.1);
        assert.equal(rig.acks.filter((ack) => ack.endsWith('retry')).length, 10);
        assert.equal(unstartedAcks(rig).length, 8);
    });

    it('when it must run apart from a suspect', async (t) => {
        const rig = new ScriptedWorker(t);
        for (const id of 'ab') rig.add(id, { ms: 1 }, { leaseExpiries: 2 });
        await rig.pass(1);
        assert.deepEqual(unstartedAcks(rig).map(({ transactionId }) => transactionId), ['b']);
    });
});

it('a heartbeat names the leases of jobs fetched ahead, but does not count them as running', async () => {
    const sent = [], leases = ['a', 'b', 'c'];
    const heartbeat = new Heartbeat({ request: (_method, _path, body) => sent.push(body) }, () => ({ concurrency: 2, leases }));
    heartbeat.start();
    await heartbeat.stop();
    assert.deepEqual([sent[0].running, sent[0].leases], [2, leases]);
});
