// One process runs several messages at once, and one of them kills it: only that one becomes a dead letter.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { expireLeases } from '../../lib/internals/cursors.mjs';
import { measureQueues } from '../../lib/internals/retention_bytes.mjs';
import { ageTurns, ageWholeLeases } from '../../lib/internals/suspects.mjs';
import { ackOf, hastenJobs } from '../../lib/jobs.mjs';
import { query, unique, until, useQueen } from '../../lib/queen.mjs';

const GROUP = { consumerGroup: 'g', subscriptionMode: 'all' };
const idOf = ({ data }) => data.t; // a replay has another transactionId
const idsOf = (messages) => messages.map(idOf).sort();
const isPoison = (message) => idOf(message).startsWith('poison');

for (const leaseScope of ['partition', 'message']) describe(`a crash with leaseScope ${leaseScope}`, { concurrency: 4 }, () => {
    const c = useQueen();
    const hasJobs = leaseScope === 'message';
    const why = async (queue) => (await c.queen.get(`/api/v1/resources/queues/${queue}/why`)).json;
    const letters = async (queue) => idsOf((await c.queen.dlq({ queue })).json.messages);
    const ack = (messages, status) => c.queen.post('/api/v1/ack/batch', { consumerGroup: 'g', acknowledgments: messages.map((m) => ackOf(m, status)) });
    const complete = (messages) => ack(messages, 'completed');
    const push = (queue, ids) => c.queen.push(queue, ids, hasJobs ? 'Default' : `of-${ids[0]}`);
    const crash = async (queue) => {
        await expireLeases(c.instance, queue);
        await hastenJobs(c.queen, queue, 'running');
    };

    async function configureGroup(queue, options) {
        const answer = await c.queen.post(`/api/v1/consumer-groups/g/queues/${queue}/configure`, { options });
        assert.equal(answer.status, 200, answer.text);
    }

    /* partitions: the ids of each one's messages. */
    async function filled(partitions, options) {
        const queue = unique();
        await c.queen.configure(queue, { leaseScope, leaseTime: 600, maxDeliveries: 2, ...options });
        for (const ids of partitions) await push(queue, ids);
        return queue;
    }

    /* What the process holds once each of its slots has popped. */
    async function take(queue, parameters = { batch: 1 }, slots = 4) {
        const held = [];
        for (let slot = 0; slot < slots; slot++) {
            const answer = parameters.namespace
                ? await c.queen.get(`/api/v1/pop${query({ ...GROUP, ...parameters })}`)
                : await c.queen.pop(queue, { ...GROUP, ...parameters });
            if (answer.status === 200) held.push(...answer.json.messages);
        }
        return held;
    }

    /* Pops until the process holds this many messages. */
    async function takeAll(queue, count, parameters) {
        const held = [];
        await until(async () => held.push(...await take(queue, { batch: 1, ...parameters }, 1)) >= count, `${count} messages are held`);
        return held;
    }

    /* Restarts the process until nothing is pending. Poison kills all that it holds. Resolves to the completed ids. */
    async function supervise(queue, parameters) {
        const completed = [];
        for (let round = 0; (await why(queue)).pending > 0; round++) {
            assert.ok(round < 200, 'the loop ends');
            const held = await take(queue, parameters);
            if (held.some(isPoison)) await crash(queue);
            else if (held.length > 0) {
                await complete(held);
                completed.push(...held);
            } else await ageTurns(c.instance, queue, 1);
        }
        return idsOf(completed);
    }

    /* Two messages that have crashed together until they take turns. Resolves to the one whose turn it is. */
    async function takingTurns() {
        const queue = await filled([['a'], ['b']]);
        for (let crashes = 0; crashes < 3; crashes++) {
            await takeAll(queue, 2);
            await crash(queue);
        }
        const [first] = await takeAll(queue, 1);
        return { queue, first, waiting: first.transactionId === 'a' ? 'b' : 'a' };
    }

    const singles = [['a'], ['poison'], ['b'], ['c']];
    const batches = [['a1', 'a2', 'a3'], ['b1', 'b2', 'poison', 'b3'], ['c'], ['d1', 'd2']];
    for (const [name, partitions, parameters] of [
        ['single messages', singles, { batch: 1 }],
        ['batches', batches, { batch: 10 }],
        ['pops of several partitions', batches, { batch: 20, partitions: 4 }],
        ['autopilot', batches, { autopilot: true }],
        ['two poison messages', [['poison1'], ['a'], ['poison2'], ['b']], { batch: 1 }],
    ]) {
        it(`buries only its cause, with ${name}`, async () => {
            const queue = await filled(partitions);
            const completed = await supervise(queue, parameters);
            const ids = partitions.flat().sort();
            assert.deepEqual(await letters(queue), ids.filter((id) => id.startsWith('poison')));
            assert.deepEqual(completed, ids.filter((id) => !id.startsWith('poison')));
        });
    }

    it('buries only its cause among pops by namespace', async () => {
        const namespace = unique();
        const queue = await filled(singles);
        await c.queen.configure(queue, {}, { namespace });
        assert.deepEqual([await supervise(queue, { namespace, batch: 1 }), await letters(queue)], [['a', 'b', 'c'], ['poison']]);
    });

    it('buries only its cause among retries that have stepped aside', async () => {
        const queue = await filled(singles, { retryMode: 'later' });
        await ack(await takeAll(queue, 4), 'failed');
        assert.deepEqual([await supervise(queue), await letters(queue)], [['a', 'b', 'c'], ['poison']]);
    });

    it('buries only its cause among replays', async () => {
        const queue = await filled(singles);
        await ack(await takeAll(queue, 4), 'dlq');
        const replay = await c.queen.post('/api/v1/dlq/replay', { queue });
        assert.deepEqual(await letters(queue), [], replay.text);
        assert.deepEqual([await supervise(queue), await letters(queue)], [['a', 'b', 'c'], ['poison']]);
    });

    it('buries only its cause if maxDeliveries is set in mid-loop', async () => {
        const queue = await filled(singles, { maxDeliveries: 0 });
        for (let crashes = 0; crashes < 7; crashes++) {
            await takeAll(queue, 4);
            await crash(queue);
        }
        await c.queen.configure(queue, { maxDeliveries: 2 });
        assert.deepEqual([await supervise(queue), await letters(queue)], [['a', 'b', 'c'], ['poison']]);
    });

    for (const maxDeliveries of [0, 1]) {
        it(`buries only its cause by the group's maxDeliveries, if the queue's is ${maxDeliveries}`, async () => {
            const queue = await filled(singles, { maxDeliveries });
            await configureGroup(queue, { maxDeliveries: 2 });
            assert.deepEqual([await supervise(queue), await letters(queue)], [['a', 'b', 'c'], ['poison']]);
        });
    }

    it('runs nothing twice in a group whose maxDeliveries is 1', async () => {
        const queue = await filled(singles);
        await configureGroup(queue, { maxDeliveries: 1 });
        assert.deepEqual([await supervise(queue), await letters(queue)], [[], ['a', 'b', 'c', 'poison']]);
    });

    it('gives no further delivery to a message that crashed alone', async () => {
        const queue = await filled([['poison']]);
        for (let crashes = 0; crashes < 2; crashes++) {
            await takeAll(queue, 1);
            await crash(queue);
        }
        assert.deepEqual([await take(queue), await letters(queue)], [[], ['poison']]);
    });

    it('lets a fleet recover in parallel from two crashes', async () => {
        const queue = await filled(Array.from({ length: 12 }, (_, i) => [`m${i}`]));
        for (let crashes = 0; crashes < 2; crashes++) {
            await takeAll(queue, 12);
            await crash(queue);
        }
        assert.deepEqual([(await takeAll(queue, 12)).length, await letters(queue)], [12, []]);
    });

    it('serves new messages while a suspect waits, and says why it does', async () => {
        const { queue, first, waiting } = await takingTurns();
        await push(queue, ['new']);
        assert.deepEqual(idsOf([...await takeAll(queue, 1), ...await take(queue)]), ['new']);
        const entry = await until(async () => {
            await take(queue, { batch: 1 }, 1); // it is ready again whenever its next look is due
            return (await why(queue)).partitions.find(({ explanation }) => /waits for its turn/.test(explanation));
        }, 'why reports the wait');
        assert.deepEqual([entry.state, entry.head.transactionId, entry.expiries], ['crash_loop', waiting, 3]);
        const { partitions } = await why(queue);
        assert.equal(partitions.find(({ head }) => head.transactionId === first.transactionId).state, 'crash_loop');

        const get = async (path) => (await c.queen.get(`/api/v1/${path}`)).json;
        const page = await get(`consumer-groups/g/queues/${queue}?partition=${entry.partition}`);
        const { findings } = await get('resources/attention?limit=1000');
        const depth = await get(`resources/queues/${queue}/depth?group=g`);
        const mostUrgent = findings.find((found) => found.queue === queue);
        assert.deepEqual([page.partitions[0].state, mostUrgent.state, depth.pending, depth.processing], ['crash_loop', 'crash_loop', 3, 2]);

        await until(() => measureQueues(c.instance), 'the queues are measured');
        const lines = (await c.queen.get('/metrics/prometheus')).text.split('\n');
        const series = (name) => lines.find((line) => line.startsWith(`queen_group_${name}{queue="${queue}",group="g"}`))?.split(' ').at(-1);
        assert.equal(series('pending_messages'), '3');
    });

    it('serves a waiting poll once the other suspect is done', async () => {
        const { queue, first, waiting } = await takingTurns();
        const poll = c.queen.pop(queue, { ...GROUP, batch: 1, wait: true, timeout: 30000 });
        await complete([first]);
        assert.deepEqual(idsOf((await poll).json.messages), [waiting]);
    });

    it('waits at most ten lease times for a suspect whose holder never ends', async () => {
        const { queue, waiting } = await takingTurns();
        await ageTurns(c.instance, queue, 5000);
        assert.deepEqual(await take(queue), []);
        await ageTurns(c.instance, queue, 1000);
        assert.deepEqual(idsOf(await takeAll(queue, 1)), [waiting]);
    });

    for (const [name, options, parameters] of [
        ["the group's leaseTime", { leaseTime: 3600 }, {}],
        ['the leaseSeconds of its pop', {}, { leaseSeconds: 3600 }],
    ]) {
        it(`waits for ten times ${name}`, async () => {
            const queue = await filled([['a'], ['b']], { leaseTime: 30 });
            await configureGroup(queue, options);
            for (let crashes = 0; crashes < 3; crashes++) {
                await takeAll(queue, 2, parameters);
                await ageWholeLeases(c.instance, queue, 3601);
                await c.queen.configure(queue); // wakes its polls
            }
            await takeAll(queue, 1, parameters);
            assert.deepEqual(await take(queue), []);
            await ageTurns(c.instance, queue, 35000);
            assert.deepEqual(await take(queue), []);
            await ageTurns(c.instance, queue, 1000);
            await takeAll(queue, 1);
        });
    }

    it('spares a suspect that new poison kills during its turn', async () => {
        const { queue } = await takingTurns();
        await push(queue, ['poison']);
        assert.deepEqual(idsOf(await takeAll(queue, 1)), ['poison']);
        await crash(queue);
        assert.deepEqual([await supervise(queue), await letters(queue)], [['a', 'b'], ['poison']]);
    });

    it('buries poison after three more deliveries, though each of them kills a new message', async () => {
        const queue = await filled([['poison']]);
        let deliveries = 0;
        for (let round = 0; (await letters(queue)).length === 0; round++) {
            assert.ok(round < 100, 'the loop ends');
            await push(queue, [`new${round}`]);
            const held = await take(queue, { batch: 1 }, 8);
            if (held.some(isPoison)) {
                deliveries++;
                await crash(queue);
            } else if (held.length > 0) await complete(held);
            await ageTurns(c.instance, queue, 1);
        }
        assert.deepEqual([deliveries, await letters(queue)], [5, ['poison']]);
    });

    it('does not announce a dead letter when an admin ends a lease that has company', async () => {
        const queue = await filled([['a'], ['b']]);
        await takeAll(queue, 2);
        await crash(queue);
        const [one, other] = await takeAll(queue, 2);
        const preview = async () => {
            const partition = hasJobs ? one.partitionId : one.partition;
            const answer = await c.queen.post(`/api/v1/consumer-groups/g/queues/${queue}/partitions/${partition}/end-lease`, { dryRun: true });
            return [answer.json.ended, answer.json.exhausted?.outcome];
        };
        assert.deepEqual(await preview(), [true, undefined]);
        await complete([other]);
        assert.deepEqual(await preview(), [true, 'dead_letter']);
    });
});
