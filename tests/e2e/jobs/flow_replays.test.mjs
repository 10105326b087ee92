// A flow's member is dead in two groups, and runs again when it has neither a message nor a history.
import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { flowKey } from '../../lib/flow_key.mjs';
import { countBlocked, hold } from '../../lib/hold.mjs';
import { passHours } from '../../lib/internals/clock.mjs';
import { lockFailedJobsSql } from '../../lib/internals/flow_rows.mjs';
import { until, useQueen } from '../../lib/queen.mjs';

const c = useQueen({ workers: 1 });
const as = (consumerGroup) => ({ consumerGroup, subscriptionMode: 'all' });

async function end(flow, group, status) {
    const answer = await c.queen.pop(flow.queue, { wait: true, timeout: 20000, ...as(group) });
    const [job] = answer.json.messages;
    assert.equal(job.data, 'a');
    await flow.ack(job, status);
}

const STEPS = {
    completes: (flow, group) => end(flow, group, 'completed'),
    dies: (flow, group) => end(flow, group, 'dlq'),
    async runs(flow, consumerGroup) {
        assert.equal((await flow.jobs.run('a', { consumerGroup })).status, 200);
    },
    async purges(flow, group) {
        await flow.is({ a: 'failed', z: 'held' });
        const path = `/api/v1/dlq?queue=${flow.queue}&consumerGroup=${group}`;
        assert.equal((await c.queen.request('DELETE', path)).json.deleted, 1);
    },
};

const CASES = [
    { steps: 'g runs, h runs, g completes, h completes', starts: true },
    { steps: 'g runs, h runs, h completes, g completes', starts: true },
    { steps: 'g runs, g completes, h runs, h completes', starts: true },
    { steps: 'g runs, h runs, g completes, h dies, h runs, h completes', starts: true },
    { steps: 'g runs, g completes', starts: false },
    { steps: 'g runs, h runs, g dies, h completes', starts: false },
    { steps: 'g runs, g dies, g purges, h runs, h completes', starts: false },
];

async function deadInBoth() {
    const flow = await flowKey(c.queen, { completedRetentionSeconds: 3600, jobHistory: false });
    await flow.push('a');
    await flow.push('z', { after: 'completed' });
    for (const group of 'gh') await STEPS.dies(flow, group);
    await flow.is({ a: 'failed', z: 'held' });
    return flow;
}

describe('the job after a member that has long been dead', { concurrency: 4 }, () => {
    let flows;
    before(async () => {
        flows = await Promise.all(CASES.map(deadInBoth));
        await passHours(c.queen.instance, 2, false);
    });

    for (const [i, { steps, starts }] of CASES.entries()) {
        it(`${starts ? 'starts' : 'waits'} if ${steps}`, async () => {
            const flow = flows[i];
            for (const step of steps.split(', ')) {
                const [group, verb] = step.split(' ');
                await STEPS[verb](flow, group);
            }
            await flow.is(starts ? { z: 'open' } : { a: 'failed', z: 'held' });
        });
    }
});

describe('a replay that meets the keeper at its job', () => {
    it('still counts, even if it completes before the keeper looks again', async (t) => {
        const flow = await deadInBoth();
        await passHours(c.instance, 2, false);
        await STEPS.runs(flow, 'g');
        await STEPS.completes(flow, 'g');
        await flow.is({ a: 'failed', z: 'held' });

        const unlock = await hold(c.instance, lockFailedJobsSql(flow.queue));
        t.after(unlock);
        let hasEnded = false;
        const replay = STEPS.runs(flow, 'h')
            .then(() => STEPS.completes(flow, 'h'))
            .finally(() => (hasEnded = true));
        await until(async () => hasEnded || await countBlocked(c.instance) > 0, 'the replay ends or waits');
        await Promise.all([unlock(), replay]);
        await flow.is({ z: 'open' });
    });
});
