// Polls on a host behind PgBouncer, whose work another host makes ready.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { keepPolls } from '../../lib/far_host.mjs';
import { hold } from '../../lib/hold.mjs';
import { startInstance } from '../../lib/instance.mjs';
import { commitIsLate, gateCommits, HOLD_COMMITS_SQL } from '../../lib/internals/late_commits.mjs';
import { HOUR, jobIds, jobQueue, jobRoutes } from '../../lib/jobs.mjs';
import { popList } from '../../lib/lists.mjs';
import { startPooledHost } from '../../lib/pooled_host.mjs';
import { Queen, unique, until } from '../../lib/queen.mjs';

const GROUP = { consumerGroup: 'g', subscriptionMode: 'all' };
const POLL = { ...GROUP, wait: true, timeout: 40000 };

let near;
before(async () => {
    near = new Queen(await startInstance({ workers: 1 }));
    await gateCommits(near.instance);
}, { timeout: 120000 });
after(() => near?.instance.stop().finally(() => near.close()));

const ids = (answer) => answer.status === 200 && answer.json.messages.map(({ data }) => data.t);

describe('in transaction mode', () => {
    let far, stop;
    const crowd = jobIds(240, unique()); // so many idle queues are read once a minute, which is after the poll's end
    before(async () => {
        ({ queen: far, stop } = await startPooledHost(near.instance, 'transaction'));
        await popList(near, crowd, GROUP);
    }, { timeout: 120000 });
    after(() => stop?.());

    const post = (path, body = {}) => near.post(`/api/v1/${path}`, body);
    const groupPath = (queue) => `consumer-groups/g/queues/${queue}`;
    const pollList = (queue) => popList(far, [...crowd, queue], POLL);
    const looks = async () => (await far.servedCounters()).keeper_looks;

    /* Until the keeper no longer finds the writes of the preparation, which would hide a missing signal. */
    async function rest() {
        const first = await looks();
        await until(async () => await looks() > first + 4, 'the keeper has looked');
    }

    async function filled(options, labels) {
        const queue = unique();
        await near.configure(queue, options, labels);
        await near.push(queue, ['a']);
        return queue;
    }

    async function settled(status, options) {
        const queue = await filled(options);
        await (await near.take(queue, ['a'], GROUP)).ack([['a', status]]);
        return queue;
    }

    async function pausedGroup() {
        const queue = await filled();
        await post(`${groupPath(queue)}/pause`);
        return queue;
    }

    const run = (queue) => jobRoutes(near, queue, { consumerGroup: 'g' }).run('a');
    const CHANGES = {
        'a dead job is run': [() => settled('dlq', { profile: 'jobs' }), run],
        'a retry is run': [() => settled('failed', { profile: 'jobs', retryDelay: 1000 * HOUR }), run],
        'a replay to the failed group': [() => settled('dlq'), (queue) => post('dlq/replay', { queue, onlyFailedGroup: true })],
        'a seek': [() => settled('completed'), (queue) => post(`${groupPath(queue)}/seek`, { timestamp: new Date(0) })],
        'a position': [() => settled('completed'), (queue) => post('transaction', { positions: [{ queue, consumerGroup: 'g', offset: 0 }] })],
        'the removal of its group': [() => settled('completed'), (queue) => near.request('DELETE', `/api/v1/${groupPath(queue)}`)],
        'the queue is resumed': [() => filled({ paused: true }), (queue) => near.configure(queue, { paused: false })],
        'the group is resumed': [pausedGroup, (queue) => post(`${groupPath(queue)}/resume`)],
        'a delay is removed': [() => filled({ delayedProcessing: HOUR }), (queue) => near.configure(queue, { delayedProcessing: 0 })],
        'a rate is lifted': [() => settled('retry', { rateLimit: { messages: 1, perSeconds: HOUR } }), (queue) => near.configure(queue, { rateLimit: null })],
    };
    const POLLS = { 'a long list': pollList, 'one queue': (queue) => far.pop(queue, POLL) };

    describe('a poll is served', { concurrency: true }, () => {
        for (const [kind, start] of Object.entries(POLLS)) {
            for (const [name, [prepare, change]] of Object.entries(CHANGES)) {
                it(`${kind}, after ${name}`, async () => {
                    const queue = await prepare(), poll = start(queue);
                    await rest();
                    await change(queue);
                    assert.deepEqual(ids(await poll), ['a']);
                });
            }
            for (const options of [{}, { profile: 'jobs', retryDelay: 0 }, { maxConcurrency: 1 }]) {
                it(`${kind}, after a nack under ${JSON.stringify(options)}`, async () => {
                    const queue = await filled(options), batch = await near.take(queue, ['a'], { ...GROUP, leaseSeconds: HOUR });
                    const poll = start(queue);
                    await rest();
                    await batch.ack([['a', 'failed']]);
                    assert.deepEqual(ids(await poll), ['a']);
                });
            }
        }
    });

    it('a queue is moved into a polled namespace and task, on a quiet database', async () => {
        const queue = await filled(), label = unique();
        const polls = ['namespace', 'task'].map((name) => far.popDiscover({ ...POLL, consumerGroup: name, [name]: label }));
        await rest();
        await near.configure(queue, {}, { namespace: label, task: label });
        assert.deepEqual((await Promise.all(polls)).map(ids), [['a'], ['a']]);
    });

    it('a push and a resume commit late', async () => {
        const queues = [await jobQueue(near, []), await filled({ paused: true })];
        await near.push(queues[0], ['first']);
        await (await near.take(queues[0], ['first'], GROUP)).complete();
        const polls = queues.map(pollList);
        await rest();
        const release = await hold(near.instance, HOLD_COMMITS_SQL);
        const changes = [near.push(queues[0], ['a']), near.configure(queues[1], { paused: false })];
        await until(() => commitIsLate(near.instance), 'a late commit').then(rest).finally(release);
        await Promise.all(changes);
        assert.deepEqual((await Promise.all(polls)).map(ids), [['a'], ['a']]);
    });
});

it('in session mode, notifications wake a poll', async (t) => {
    const { queen: far, stop } = await startPooledHost(near.instance, 'session', { QUEEN_FALLBACK_POLL_MS: '60000' });
    t.after(stop);
    await keepPolls([near, far], t.signal);
    const queue = unique();
    await far.pop(queue, { ...POLL, timeout: 200 });
    const taken = far.take(queue, ['a'], POLL);
    await near.push(queue, ['a']);
    await taken;
});
