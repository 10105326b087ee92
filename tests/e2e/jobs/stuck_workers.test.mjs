// What the reports say of a worker whose heartbeat marks a queue as stuck.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { passTime } from '../../lib/internals/workers.mjs';
import { HOUR, jobQueue } from '../../lib/jobs.mjs';
import { useQueen } from '../../lib/queen.mjs';
import { finish } from '../ctl/program.mjs';

const context = useQueen();
const api = async (path) => (await context.queen.get(`/api/v1/${path}`)).json;
const findings = async (queue) => (await api(`resources/queues/${queue}/why`)).findings;
const states = async (queue) => (await findings(queue)).map(({ state }) => state);
const stuckQueues = async (queue) => (await api(`workers?queue=${queue}`)).workers[0].stuckQueues;
const queenctl = async (...args) => (await finish(context, args)).out;
const newQueue = (ids = []) => jobQueue(context.queen, ids, { leaseTime: HOUR });

function beat(queues, fields) {
    const body = { kind: 'test', host: 'web', pid: 7, queues, ...fields };
    return context.queen.post(`/api/v1/workers/${queues[0].queue}-${body.pid}`, body);
}

describe('a stuck worker', () => {
    it('is reported for that queue alone, until a heartbeat says otherwise', async () => {
        const queue = await newQueue();
        const other = await newQueue();
        await beat([{ queue: other }, { queue, stuck: true }]);
        assert.deepEqual(await states(queue), ['worker_stuck']);
        assert.deepEqual(await states(other), []);
        assert.deepEqual(await stuckQueues(other), [queue]);
        assert.match(await queenctl('why', queue), /The worker web:7 can start no job.*\n.*workers/);
        assert.match(await queenctl('workers', queue), new RegExp(`STUCK ON\n.* ${queue}\n`));

        await beat([{ queue: other }, { queue }]);
        assert.deepEqual(await states(queue), []);
        assert.deepEqual(await stuckQueues(queue), []);
        assert.match(await queenctl('workers', queue), /QUEUES\n/);
    });

    it('counts only while it is neither stopping nor lost', async () => {
        const queue = await newQueue();
        for (const [pid, state] of ['working', 'working', 'stopping', 'stopped'].entries()) {
            await beat([{ queue, consumerGroup: 'g', stuck: true }], { pid, state });
        }
        const [{ count, groups, explanation }] = await findings(queue);
        assert.deepEqual([count, groups], [2, ['g']]);
        assert.match(explanation, /^2 workers, such as web:0,/);

        await passTime(context.instance, queue, 70);
        assert.deepEqual(await states(queue), []);
        assert.deepEqual(await stuckQueues(queue), []);
    });

    it('hides no waiting jobs by being busy with another queue', async () => {
        const queue = await newQueue(['waiting']);
        const other = await newQueue(['running']);
        const { leaseId } = await context.queen.take(other, ['running']);
        await passTime(context.instance, queue, 70);
        await beat([{ queue: other }, { queue }], { leases: [leaseId] });
        assert.deepEqual(await states(queue), ['starved']);

        await beat([{ queue: other }, { queue, stuck: true }], { leases: [leaseId] });
        assert.deepEqual(await states(queue), ['no_worker', 'worker_stuck']);
    });

    it('must say so with a boolean', async () => {
        const { status, json } = await beat([{ queue: 'any', stuck: [] }]);
        assert.equal(status, 400);
        assert.match(json.error, /stuck must be/);
    });
});
