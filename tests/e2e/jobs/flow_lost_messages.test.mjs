// A flow's member that one group has completed, and whose message goes while another group has not.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { flowKey } from '../../lib/flow_key.mjs';
import { CLOCK_SETTINGS, passHours } from '../../lib/internals/clock.mjs';
import { useQueen } from '../../lib/queen.mjs';

const c = useQueen({ workers: 1, env: CLOCK_SETTINGS });
const [G, H] = ['g', 'h'].map((consumerGroup) => ({ consumerGroup, subscriptionMode: 'all' }));
const REMOVALS = {
    'a clear': async ({ queue }) => assert.equal((await c.queen.request('DELETE', `/api/v1/queues/${queue}/clear`)).status, 200),
    'the age limit': () => passHours(c.instance, 2, false),
};

/* The group g has completed the job "a", and h has ended it with this status, if any. */
async function deliveredToBoth(jobHistory, status) {
    const flow = await flowKey(c.queen, { jobHistory, maxWaitTimeSeconds: 3600 });
    await flow.push('a');
    const [ofG, ofH] = [await flow.take('a', G), await flow.take('a', H)];
    await flow.ack(ofG);
    if (status) await flow.ack(ofH, status);
    return Object.assign(flow, { ofH });
}

async function rewind({ queue }, group) {
    const answer = await c.queen.post(`/api/v1/consumer-groups/${group}/queues/${queue}/seek`, { timestamp: new Date(0) });
    assert.equal(answer.json.success, true, answer.text);
}

describe('a job that a group has completed, and was to get again', () => {
    // The age limit takes the job's history too.
    for (const [removal, states] of [['a clear', {}], ['the age limit', { a: 'failed' }]]) {
        it(`has ${states.a ?? 'completed'} after ${removal}`, async () => {
            const flow = await deliveredToBoth(true);
            await rewind(flow, 'g');
            await flow.ack(flow.ofH);
            await flow.is({ a: 'open' });
            await REMOVALS[removal](flow);
            await flow.is(states);
        });
    }

    for (const [removal, remove] of Object.entries(REMOVALS)) {
        it(`stays completed after ${removal} if all groups had completed it`, async () => {
            const flow = await deliveredToBoth(false, 'completed');
            await flow.is({});
            await rewind(flow, 'g');
            await remove(flow);
            await flow.is({});
        });
    }

    it('has failed after a clear without a history', async () => {
        const flow = await deliveredToBoth(false);
        await rewind(flow, 'g');
        await flow.ack(flow.ofH);
        await REMOVALS['a clear'](flow);
        await flow.is({ a: 'failed' });
    });

    it('has failed after a cancel, until a clear removes that', async () => {
        const flow = await deliveredToBoth(true);
        await rewind(flow, 'g');
        assert.equal((await c.queen.post(`/api/v1/jobs/${flow.queue}/a/cancel`, { consumerGroup: 'g' })).json.changed, true);
        await flow.ack(flow.ofH);
        await flow.is({ a: 'failed' });
        await REMOVALS['a clear'](flow);
        await flow.is({});
    });
});

describe('a job that is dead in a group that was to get it again', () => {
    for (const [removal, remove] of Object.entries(REMOVALS)) {
        for (const jobHistory of [true, false]) {
            it(`completes with a replay after ${removal}, ${jobHistory ? 'with' : 'without'} a history`, async () => {
                const flow = await deliveredToBoth(jobHistory, 'dlq');
                await flow.is({ a: 'failed' });
                await rewind(flow, 'h');
                await flow.is({ a: 'open' });
                await remove(flow);
                await flow.is({ a: 'failed' });

                await c.queen.post('/api/v1/dlq/replay', { queue: flow.queue, consumerGroup: 'h', onlyFailedGroup: true });
                const { messages: [replay] } = (await c.queen.pop(flow.queue, H)).json;
                await flow.ack(replay);
                await flow.is({});
            });
        }
    }
});

describe('a job whose replay is held', () => {
    /* The group g has completed the job "a" since h asked for its replay, which waits for "b". */
    async function heldReplay(jobHistory) {
        const flow = await flowKey(c.queen, { jobHistory, maxWaitTimeSeconds: 3600 });
        await flow.push('ab', { concurrency: 1 });
        const [ofG, ofH] = [await flow.take('a', G), await flow.take('a', H)];
        await flow.ack(ofH, 'dlq');
        assert.equal((await c.queen.post(`/api/v1/jobs/${flow.queue}/a/run`, { consumerGroup: 'h' })).status, 200);
        await flow.ack(ofG);
        const next = await flow.take('b', G);
        await flow.is({ a: 'held', b: 'open' });
        return Object.assign(flow, { next });
    }

    for (const jobHistory of [true, false]) {
        const history = `${jobHistory ? 'with' : 'without'} a history`;

        it(`remembers that another group has completed it meanwhile, ${history}`, async () => {
            const flow = await heldReplay(jobHistory);
            await REMOVALS['the age limit']();
            await flow.ack(await flow.take('a', H));
            await flow.is({ b: 'failed' });
        });

        it(`completes after another group was rewound to it, ${history}`, async () => {
            const flow = await heldReplay(jobHistory);
            await flow.ack(flow.next);
            await rewind(flow, 'g');
            for (const [id, group] of [['b', G], ['b', H], ['a', G], ['a', H]]) await flow.ack(await flow.take(id, group));
            await flow.is({});
        });
    }
});
