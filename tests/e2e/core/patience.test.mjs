// PostgreSQL blocked or away: no request waits longer than it may, and each is told what is true.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { useFarHost } from '../../lib/far_host.mjs';
import { blocked, hold } from '../../lib/hold.mjs';
import { signal } from '../../lib/instance.mjs';
import { lockPartitionsSql } from '../../lib/internals/log_locks.mjs';
import { sleep, unique, until, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';

describe('patience', () => {
    const near = useQueen({ workers: 1 });
    const far = useFarHost(near, { workers: 1, env: { QUEEN_ACK_VERDICT_TIMEOUT_MS: '6000', QUEEN_REQUEST_TIMEOUT_MS: '6000' } });

    it('a push behind a lock does not wait for those that came later', { timeout: 60000 }, async () => {
        const queue = unique();
        await far.queen.push(queue, ['a']);
        const release = await hold(near.instance, lockPartitionsSql(queue));
        const push = (transactionId) => far.queen.pushItems([{ queue, transactionId, payload: 1 }]);
        try {
            const first = push('b');
            await blocked(near.instance, 1);
            await sleep(1500); // sets the deadlines apart
            const second = push('c');
            await sleep(3500); // likewise
            const third = push('d');
            assert.equal(await Promise.race([second.then(() => 'second'), third.then(() => 'third')]), 'second');
            assert.equal(await Promise.race([third.then(() => 'answered'), sleep(500, 'open')]), 'open'); // spans the worker's next look at deadlines
            // A push is buffered instead if its deadline falls between two tries for the lock.
            for (const answer of await Promise.all([first, second, third])) assert.ok(answer.status === 503 || answer.json[0].status === 'buffered', answer.text);
        } finally {
            await release();
        }
    });

    it('a locked partition holds up its own pushes only', { timeout: 60000 }, async () => {
        const queues = Array.from({ length: 20 }, () => unique());
        for (const queue of queues) await far.queen.push(queue, ['a']);
        const release = await hold(near.instance, lockPartitionsSql(queues[0]));
        try {
            const pushes = queues.map((queue) => far.queen.pushItems([{ queue, transactionId: 'b', payload: 1 }]));
            for (const push of pushes.slice(1)) assert.equal((await push).status, 201);
            assert.equal(await Promise.race([pushes[0].then(() => 'answered'), quiet(near.instance, far.instance).then(() => 'open')]), 'open');
            await release();
            assert.equal((await pushes[0]).status, 201);
        } finally {
            await release();
        }
    });

    it('a poll gets what another host pushed while the keeper of its own does nothing', { timeout: 60000 }, async () => {
        const queue = unique();
        const { keeper } = far.instance.pids();
        signal(keeper, 'SIGSTOP');
        try {
            const poll = far.queen.pop(queue, { wait: true, timeout: 30000 });
            await until(async () => (await far.queen.counters()).pop_parked === 1, 'the poll is parked');
            await near.queen.push(queue, ['a']);
            assert.equal((await poll).status, 200);
        } finally {
            signal(keeper, 'SIGCONT');
        }
    });

    // The last one: it takes the database away.
    it('acks are refused while it is away, those too that waited behind others', { timeout: 60000 }, async () => {
        const queues = Array.from({ length: 6 }, () => unique());
        const batches = [];
        for (const queue of queues) {
            await far.queen.push(queue, ['a']);
            batches.push(await far.queen.take(queue, ['a']));
        }
        // The first one's statement is lost on its way, which it cannot know.
        far.relay.cut('ack_multi', 'before', Infinity);
        const lost = batches[0].ack([['a', 'completed']]).catch(() => {});
        await until(() => far.relay.hits > 0, 'it is lost');
        await far.relay.close();
        far.relay = null;
        await sleep(2500); // these acks get a later deadline than the first
        const answers = await Promise.all(batches.slice(1).map((batch) => batch.ack([['a', 'completed']])));
        await lost;
        for (const [answer] of answers) {
            assert.equal(answer.success, false);
            assert.match(answer.error, /database|flush/);
        }
    });
});
