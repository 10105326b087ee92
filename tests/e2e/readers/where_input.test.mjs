// A `where` that cannot apply is refused before anything is consumed, and null removes a condition.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { FilteredGroup, WHERE } from '../../lib/filters.mjs';
import { unique, useQueen } from '../../lib/queen.mjs';
import { newQueue } from '../../lib/readers.mjs';

const c = useQueen();
const TAKES = 'consumerGroup=g&subscriptionMode=all&autoAck=true';
const BLANK = ['where=', 'where', 'where=%20', 'where=+%0A', 'Where=', 'WHERE=%20'];
const MISSPELLED = ['Where=data.k%3D1', 'WHERE=data.k%3D1'];
const VALID = ['where=data.k%3D1', 'where=%5B%5D'];

function assertRefused(answer, what) {
    assert.equal(answer.status, 400, `${what}: ${answer.text}`);
    assert.match(answer.json.error, /where/i, what);
}

/** Runs the requests on a new queue, and checks that the group can still begin there with a condition. */
async function leavesNoTrace(send) {
    const label = unique(), group = new FilteredGroup(c.queen, await newQueue(c.queen, { namespace: label, task: label }));
    await group.push(['n1', 'y2']);
    await send(group.queue, label);
    await group.take(['y2'], { subscriptionMode: 'all', wait: true, timeout: 30000 });
}

describe('where gets 400', { concurrency: 4 }, () => {
    it('if it is blank or misspelled in a pop of a queue or partition', () => leavesNoTrace(async (queue) => {
        for (const path of [queue, `${queue}/partition/P`])
            for (const where of [...BLANK, ...MISSPELLED]) assertRefused(await c.queen.get(`/api/v1/pop/queue/${path}?${TAKES}&${where}`), where);
    }));

    it('in a pop by namespace or task', () => leavesNoTrace(async (queue, label) => {
        for (const by of ['namespace', 'task'])
            for (const where of [...VALID, ...BLANK, ...MISSPELLED]) assertRefused(await c.queen.get(`/api/v1/pop?${by}=${label}&${TAKES}&${where}`), where);
    }));

    it('in the query, the body or an entry of a list of queues', () => leavesNoTrace(async (queue) => {
        for (const where of [...VALID, ...BLANK, ...MISSPELLED])
            assertRefused(await c.queen.post(`/api/v1/pop/queues?${TAKES}&${where}`, { queues: [{ queue }] }), where);
        for (const member of [{ where: WHERE }, { where: '' }, { where: ' ' }, { Where: WHERE }, { Where: '' }])
            for (const body of [{ queues: [{ queue, ...member }] }, { queues: [{ queue }], ...member }])
                assertRefused(await c.queen.post(`/api/v1/pop/queues?${TAKES}`, body), JSON.stringify(body));
    }));

    it("in an ack's next, unless it is a condition for one queue", () => leavesNoTrace(async (queue) => {
        const other = await FilteredGroup.start(c.queen);
        await other.push(['y1']);
        const [{ transactionId, partitionId, leaseId }] = (await other.take(['y1'], { wait: true, timeout: 30000 })).messages;
        const acknowledgments = [{ transactionId, partitionId, leaseId, status: 'completed' }];
        for (const next of [
            { queue, where: '' }, { queue, where: ' ' }, { queue, wehre: WHERE }, { queue, Where: '' },
            { queues: [{ queue }], where: WHERE }, { queues: [{ queue }], where: '' }, { queues: [{ queue, where: WHERE }] }, { queues: [{ queue, where: '' }] },
        ]) {
            // A fault that only the pop finds leaves the acks standing, and is the answer's next.
            const answer = await c.queen.post('/api/v1/ack/batch', { consumerGroup: 'g', acknowledgments, next }), popped = answer.json.next;
            assertRefused(popped ? { ...answer, status: popped.status, json: popped } : answer, JSON.stringify(next));
        }
    }));

    it('in an ephemeral pop', async () => {
        for (const where of [...VALID, ...BLANK, ...MISSPELLED]) assertRefused(await c.queen.get(`/api/v1/ephemeral/pop?queue=${unique()}&${where}`), where);
    });

    it("in a group's configure", async () => {
        const { path } = await FilteredGroup.start(c.queen);
        for (const body of [{ options: { where: WHERE } }, { where: WHERE }, { options: { retryLimit: 1 }, where: WHERE }, { options: {}, where: [['data', 'exists']] }])
            assertRefused(await c.queen.post(`${path}/configure`, body), JSON.stringify(body));
    });
});

describe('the subscription route', () => {
    const change = (body) => c.queen.post('/api/v1/consumer-groups/g/subscription', body);
    const WAIT = { where: undefined, wait: true, timeout: 30000 };

    for (const where of [null, []])
        it(`removes a condition with ${JSON.stringify(where)}`, async () => {
            const group = await FilteredGroup.start(c.queen);
            assert.equal((await change({ queue: group.queue, where })).status, 200);
            await group.push(['n1']);
            await group.take(['n1'], WAIT);
        });

    it('refuses blank text, and keeps the condition', async () => {
        const group = await FilteredGroup.start(c.queen);
        for (const where of ['', ' \n']) {
            const { status, json } = await change({ queue: group.queue, where });
            assert.deepEqual([status, json.code], [400, 'bad_where']);
            assert.match(json.error, /is empty.*null/);
        }
        await group.push(['n1', 'y2']);
        await group.take(['y2'], WAIT);
    });

    it('takes null beside a time as absent', async () => {
        const name = unique(), queue = await newQueue(c.queen);
        await c.queen.pop(queue, { consumerGroup: name });
        const answer = await c.queen.post(`/api/v1/consumer-groups/${name}/subscription`, { subscriptionTimestamp: '2020-01-01T00:00:00Z', where: null });
        assert.equal(answer.status, 200, answer.text);
    });
});
