// Pauses, maxConcurrency and rateLimit through two hosts. The keeper of the near host looks for missed wake-ups ten times a second.
// The far host would look once a minute, so a poll that is served there before its timeout was woken.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { knowsOfPolls, useFarHost } from '../../lib/far_host.mjs';
import { hideGroupUsage } from '../../lib/internals/groups.mjs';
import { storeOptions } from '../../lib/internals/host_knowledge.mjs';
import { assertError, Batch, QUEUE_MODE, unique, until, useQueen } from '../../lib/queen.mjs';

const LONG = { wait: true, timeout: 50000, batch: 1, consumerGroup: 'g' };
const NOW = { batch: 1, consumerGroup: 'g' };
const HOURLY = (messages) => ({ rateLimit: { messages, perSeconds: 3600 } });
const ids = (answer) => (answer.status === 200 ? answer.json.messages.map((m) => m.transactionId) : []);
const setGroup = (queen, action, queue, group = 'g') => queen.post(`/api/v1/consumer-groups/${group}/queues/${queue}/${action}`, '');

/* Starts a poll, and waits until a claim has come back empty for it. */
async function parkOn(queen, start) {
    const before = await queen.servedCounters();
    const poll = start();
    await until(async () => {
        const now = await queen.servedCounters();
        return now.pop_requests > before.pop_requests && now.pop_parked > 0 && now.pop_commits > before.pop_commits;
    }, 'the poll is parked');
    return { poll };
}

describe('pauses and limits on consuming', () => {
    const near = useQueen({ workers: 2, env: { QUEEN_FALLBACK_POLL_MS: '100' } });
    const far = useFarHost(near, { workers: 2, env: { QUEEN_FALLBACK_POLL_MS: '60000' } });

    /* A queue with one message in each of the partitions a and b. */
    async function filled(options = {}) {
        const queue = unique();
        await near.queen.configure(queue, { namespace: queue, ...options });
        for (const name of ['a', 'b']) await near.queen.push(queue, [name], name);
        return queue;
    }

    /* parkOn(), and waits until the near host knows of a poll on the far one. */
    async function park(queen, start) {
        const parked = await parkOn(queen, start);
        if (queen === far.queen) await knowsOfPolls(near.queen);
        return parked;
    }

    it('pause and resume of a group answer, and show in the listings', async () => {
        const queue = await filled();
        const group = unique();
        const listed = async () => (await near.queen.get(`/api/v1/consumer-groups?queue=${queue}`)).json.map((g) => [g.name, g.paused, g.queuePaused]);
        for (const changed of [true, false])
            assert.deepEqual((await setGroup(near.queen, 'pause', queue, group)).json, { success: true, queue, consumerGroup: group, paused: true, changed });
        assert.deepEqual(await listed(), [[group, true, undefined]]);
        assert.deepEqual((await near.queen.get(`/api/v1/consumer-groups/${group}`)).json, { [queue]: { conflation: false, paused: true, partitions: [] } });
        await far.queen.nothing(queue, { consumerGroup: group });
        assert.equal((await near.queen.get(`/api/v1/consumer-groups/${group}`)).json[queue].partitions.length, 2);

        for (const changed of [true, false])
            assert.deepEqual((await setGroup(near.queen, 'resume', queue, group)).json, { success: true, queue, consumerGroup: group, paused: false, changed });
        await far.queen.take(queue, ['a'], { consumerGroup: group });
        await setGroup(near.queen, 'pause', queue, QUEUE_MODE);
        await near.queen.nothing(queue);
        await near.queen.configure(queue, { paused: true });
        assert.deepEqual(await listed(), [[QUEUE_MODE, true, true], [group, undefined, true]]);
        for (const action of ['pause', 'resume']) assertError(await setGroup(near.queen, action, unique()), 404, /Queue not found/);
        assertError(await setGroup(near.queen, 'pause', queue, 'g'.repeat(513)), 413, /consumerGroup/);
    });

    it('a pause holds on a host whose board was filled before, while pushes, renewals and acks continue', async () => {
        const queue = await filled();
        await far.queen.push(queue, ['c1', 'c2', 'c3', 'c4'], 'c');
        for (const id of ['a', 'b', 'c1']) await (await far.queen.take(queue, [id], NOW)).complete();
        const held = await far.queen.take(queue, ['c2'], NOW);
        await near.queen.configure(queue, { paused: true });
        await far.queen.push(queue, ['d'], 'd');
        assert.equal((await far.queen.extend(held.leaseId)).json.success, true);
        await held.complete();
        for (const parameters of [NOW, { ...NOW, batch: 10, autoAck: true }, { ...LONG, timeout: 1 }, { consumerGroup: 'new' }])
            await far.queen.nothing(queue, parameters);
    });

    /* Each blocks group g, and returns what makes room again. */
    const full = async (queue, options) => {
        await near.queen.configure(queue, options);
        return far.queen.take(queue, ['a'], NOW);
    };
    const blocks = {
        'resuming the queue': async (queue, queen) => {
            await queen.configure(queue, { paused: true });
            return () => queen.configure(queue, { paused: false });
        },
        'resuming the group': async (queue, queen) => {
            await setGroup(queen, 'pause', queue);
            return () => setGroup(queen, 'resume', queue);
        },
        'a raised maxConcurrency': async (queue, queen) => {
            await full(queue, { maxConcurrency: 1 });
            return () => queen.configure(queue, { maxConcurrency: 2 });
        },
        'a seek of the leased partition': async (queue, queen) => {
            await full(queue, { maxConcurrency: 1 });
            return () => queen.post(`/api/v1/consumer-groups/g/queues/${queue}/partitions/a/seek`, { toEnd: true });
        },
        'a removed rateLimit': async (queue, queen) => {
            await full(queue, HOURLY(1));
            return () => queen.configure(queue, { rateLimit: null });
        },
        'an ack that empties another partition': async (queue, queen) => {
            const batch = await full(queue, { maxConcurrency: 1 });
            return () => new Batch(queen, batch.json).complete();
        },
        'an ack of a lease from the ready board': async (queue, queen) => {
            await (await far.queen.take(queue, ['a', 'b'], { ...NOW, batch: 2, partitions: 2 })).complete();
            await far.queen.nothing(queue, { ...LONG, timeout: 1 });
            await far.queen.push(queue, ['a2'], 'a');
            const batch = await far.queen.take(queue, ['a2'], NOW, { waitMs: LONG.timeout });
            await far.queen.push(queue, ['b2'], 'b');
            await queen.configure(queue, { maxConcurrency: 1 });
            return () => new Batch(queen, batch.json).complete();
        },
        'an ack in a transaction': async (queue, queen) => {
            const { partitionId, leaseId } = await full(queue, { maxConcurrency: 1 });
            const operations = [{ type: 'ack', transactionId: 'a', partitionId, leaseId, consumerGroup: 'g' }];
            return async () => assert.equal((await queen.post('/api/v1/transaction', { operations })).json.success, true);
        },
    };
    /* They take turns. The fourth and seventh case need the first kind on their own host. */
    const polls = [
        (queue) => far.queen.popPartition(queue, 'b', LONG),
        (queue) => far.queen.pop(queue, LONG),
        (queue) => far.queen.popDiscover({ namespace: queue, ...LONG }),
    ];
    Object.entries(blocks).forEach(([name, block], i) => {
        it(`${name} wakes a poll, from the same host and from another`, async () => {
            for (const [j, queen] of [far.queen, near.queen].entries()) {
                const queue = await filled();
                const open = await block(queue, queen);
                const { poll } = await park(far.queen, () => polls[(i + j) % polls.length](queue));
                await open();
                assert.equal(ids(await poll).length, 1);
            }
        });
    });

    it('the expiry of a lease and the end of the window wake a poll', async () => {
        await Promise.all([{ maxConcurrency: 1, leaseTime: 1 }, { rateLimit: { messages: 1, perSeconds: 1 } }].map(async (options) => {
            const queue = await filled(options);
            await near.queen.take(queue, ['a'], NOW);
            assert.deepEqual(ids(await far.queen.popPartition(queue, 'b', LONG)), ['b']);
        }));
    });

    it('the keeper wakes a poll that nobody has told', async () => {
        const queue = await filled({ paused: true });
        const { poll } = await park(near.queen, () => near.queen.pop(queue, LONG));
        await storeOptions(near.instance, queue, { paused: false });
        assert.deepEqual(ids(await poll), ['a']);
    });

    it('the keeper reads no limits while only polls of other queues wait', async () => {
        await near.queen.take(await filled({ maxConcurrency: 1 }), ['a'], NOW);
        const queue = unique();
        const { poll } = await park(near.queen, () => near.queen.pop(queue, LONG));
        const restore = await hideGroupUsage(near.instance);
        try {
            const { keeper_looks: looks } = await near.queen.servedCounters();
            await until(async () => (await near.queen.servedCounters()).keeper_looks > looks + 2, 'the keeper has looked');
        } finally {
            await restore();
            await near.queen.push(queue, ['a']);
            await poll;
        }
    });

    it('a poll of a paused queue is served by the queue that replaces it', async () => {
        const queue = await filled({ paused: true });
        const { poll } = await park(near.queen, () => near.queen.pop(queue, LONG));
        await near.queen.delete(queue);
        await near.queen.push(queue, ['new']);
        assert.deepEqual(ids(await poll), ['new']);
    });

    it('blocked polls do not claim, while both hosts push and another group consumes', async () => {
        const ROUNDS = 15;
        const queues = [await filled({ paused: true }), await filled({ maxConcurrency: 1 }), await filled(HOURLY(1)), await filled()];
        await setGroup(near.queen, 'pause', queues[3]);
        for (const queue of queues.slice(1, 3)) await near.queen.take(queue, ['a'], NOW);
        const hosts = [near.queen, far.queen];
        const leaving = new AbortController();
        const waiting = [];
        for (const queen of hosts)
            for (const queue of queues) waiting.push(await park(queen, () => queen.pop(queue, LONG, { signal: leaving.signal }).catch(() => 'left')));
        const claims = async () => (await near.queen.servedCounters()).pop_claims + (await far.queen.servedCounters()).pop_claims;
        // A keeper's first look makes every poll claim, and so does a keeper that is late. The load is then repeated.
        let extra;
        await until(async () => {
            const [before, { keeper_looks: looks }] = [await claims(), await near.queen.servedCounters()];
            for (let round = 0; round < ROUNDS; round++) {
                await hosts[round % 2].pushItems(queues.map((queue) => ({ queue, partition: 'b', payload: round })));
                await new Batch(near.queen, (await near.queen.popPartition(queues[3], 'b', { consumerGroup: 'other', batch: 1 })).json).complete();
            }
            await until(async () => (await near.queen.servedCounters()).keeper_looks > looks + 10, 'the keeper has looked ten times');
            extra = (await claims()) - before - ROUNDS;
            return extra === 0;
        }, () => `a load without a claim of a blocked poll; the last had ${extra}`);
        leaving.abort();
        assert.deepEqual(await Promise.all(waiting.map((w) => w.poll)), waiting.map(() => 'left'));
    });

    it('limits are exact under concurrent polls on both hosts', async () => {
        const queue = unique();
        await near.queen.configure(queue, { maxConcurrency: 3, ...HOURLY(101) });
        await near.queen.pushItems(Array.from({ length: 400 }, (_, i) => ({ queue, partition: `p${i % 20}`, payload: i })));
        const leaving = new AbortController();
        const held = [];
        let delivered = 0;
        const consumers = Array.from({ length: 10 }, async (_, i) => {
            const queen = i % 2 ? near.queen : far.queen;
            for (;;) {
                const answer = await queen.pop(queue, { ...LONG, batch: 2 + (i % 4) }, { signal: leaving.signal }).catch(() => null);
                if (answer === null) return;
                delivered += ids(answer).length;
                if (answer.status === 200) held.push(new Batch(near.queen, answer.json));
            }
        });
        try {
            while (delivered < 101) {
                await until(() => held.length >= 3 || delivered >= 101, 'all places are taken');
                assert.ok(held.length <= 3, `${held.length} leases`);
                await Promise.all(held.splice(0).map((batch) => batch.complete()));
            }
            await Promise.all(held.splice(0).map((batch) => batch.complete()));
            await near.queen.nothing(queue, NOW);
        } finally {
            leaving.abort();
            await Promise.all(consumers);
        }
        assert.equal(delivered, 101);
    });
});

describe('polls of named partitions under maxConcurrency', () => {
    const t = useQueen({ workers: 1, env: { QUEEN_FALLBACK_POLL_MS: '60000' } });

    it('get a free place in the order of their waiting', async () => {
        const queue = unique();
        await t.queen.configure(queue, { maxConcurrency: 1 });
        for (const name of ['a', 'b', 'c']) await t.queen.push(queue, [`${name}1`, `${name}2`], name);
        const held = await t.queen.take(queue, ['a1'], NOW);
        const served = [];
        const polls = [];
        for (const name of ['b', 'c', 'a']) polls.push((await parkOn(t.queen, () => t.queen.popPartition(queue, name, LONG).then((a) => served.push(a)))).poll);
        await held.complete();
        await Promise.race(polls);
        const first = ids(served[0]);
        await t.queen.configure(queue, { maxConcurrency: 0 });
        await Promise.all(polls);
        assert.deepEqual(first, ['b1']);
    });
});
