// A task's counts(), isPaused(), workers() and clear() in states that only a broker has.
// fakes.mjs describes the tasks, and has the states that a fake shares.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { passTime } from '../../lib/internals/workers.mjs';
import { unique, until } from '../../lib/queen.mjs';

const SCENARIOS = {
    async 'creates no queue to inspect or clear it'(task, { queen }) {
        for (const call of ['counts', 'isPaused', 'workers', 'clear']) await task[call]();
        assert.equal((await queen.get(`/api/v1/resources/queues/${task.name}`)).status, 404);
    },

    async 'lists its own worker until that stops'(task) {
        await task.start();
        const worker = await until(async () => (await task.workers())[0], 'a heartbeat').finally(task.stop);
        assert.deepEqual([worker.state, worker.stuck, worker.running], ['working', false, 0]);
        await until(async () => (await task.workers()).length === 0, 'the last heartbeat');
    },

    async 'lists a stuck worker, but neither a lost one nor that of another queue'(task, { queen, instance }) {
        const beat = (host, queues) => queen.post(`/api/v1/workers/${unique()}`, { kind: 'test', host, queues });
        const other = { queue: unique(), stuck: true };
        await task.add(1);
        await beat('lost', [{ queue: task.name }]);
        await passTime(instance, task.name, 60);
        await beat('a', [{ queue: task.name, stuck: true }]);
        await beat('b', [{ queue: task.name }, other]);
        await beat('c', [other]);
        assert.deepEqual((await task.workers()).map(({ host, stuck }) => [host, stuck]), [['a', true], ['b', false]]);
    },

    async 'lists more workers than fit on a page'(task, { queen }) {
        const ids = Array.from({ length: 1001 }, (_, i) => `${task.name}-${i}`);
        const heartbeat = { kind: 'test', host: 'h', queues: [{ queue: task.name }] };
        for (let first = 0; first < ids.length; first += 20) {
            const batch = ids.slice(first, first + 20);
            await Promise.all(batch.map((id) => queen.post(`/api/v1/workers/${id}`, heartbeat)));
        }
        const listed = await task.workers();
        assert.deepEqual(new Set(listed.map(({ id }) => id)), new Set(ids));
    },

    async 'chooses no group that has not popped'(task, { queen }) {
        const act = (group, action, body) => queen.post(`/api/v1/consumer-groups/${group}/queues/${task.name}/${action}`, body);
        await task.add(1);
        await act('paused', 'pause', {});
        await act('sought', 'seek', { toEnd: true });
        assert.deepEqual([await task.isPaused(), (await task.counts()).ready], [false, 1]);
        await task.start();
        await until(async () => (await task.counts()).completed === 1, 'the job has run').finally(task.stop);
        assert.equal((await queen.get(`/api/v1/jobs/${task.name}`)).json.consumerGroup, '__QUEUE_MODE__');
    },

    async 'uses the oldest of two groups, and lets its running job finish'(task, { queen }) {
        const pauseGroup = (group) => queen.post(`/api/v1/consumer-groups/${group}/queues/${task.name}/pause`, {});
        const takeFirst = (consumerGroup) => queen.take(task.name, ['a'], { consumerGroup, subscriptionMode: 'all', batch: 1 });
        await task.addMany([{ payload: 1, id: 'a' }, { payload: 2 }, { payload: 3, delaySeconds: 3600 }]);
        const lease = await takeFirst('old');
        await takeFirst('new');
        await pauseGroup('new');
        assert.equal(await task.isPaused(), false);
        await pauseGroup('old');
        assert.equal(await task.isPaused(), true);

        assert.equal(await task.clear(), 2);
        const { ready, running } = await task.counts();
        assert.deepEqual([ready, running], [0, 1]);
        assert.equal((await queen.get(`/api/v1/jobs/${task.name}?consumerGroup=new`)).json.counts.ready, 1);
        await lease.complete();
    },
};

/**
 * @param {object} context of useQueen()
 * @param {(name: string, options: object) => Promise<object>} open defines a task
 */
export function queueCallScenarios(context, open) {
    for (const [name, scenario] of Object.entries(SCENARIOS)) {
        it(name, async () => scenario(await open(unique('task'), {}), context));
    }
}
