// queenctl why and the commands that it offers. Each command that why prints is run in a shell.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ageGroup } from '../../lib/internals/groups.mjs';
import { unique, useQueen } from '../../lib/queen.mjs';
import { crash, finish } from './program.mjs';

const G = { consumerGroup: 'g', subscriptionMode: 'all' };

describe('queenctl remedies', { concurrency: 4 }, () => {
    const c = useQueen();
    const ctl = (args, options) => finish(c, args, options);
    /* Runs why, and checks that it offers exactly these commands. paste(i) runs one of them. */
    const why = async (queue, expected) => {
        const { out } = await ctl(['why', '--', queue]), commands = out.match(/queenctl .*/g) ?? [];
        assert.deepEqual(commands.map((command) => /^queenctl ((?:dlq|schedule) \w+|\S+)/.exec(command)[1]), expected, out);
        const paste = (i, flags = '') => ctl(['-c', commands[i].replace(expected[i], `$& ${flags}`)], { program: 'bash' });
        return { out, paste };
    };
    const queueOf = async (ids) => {
        const queue = unique();
        await c.queen.push(queue, ids);
        return queue;
    };

    it('offers to remove a group only once it is idle, and unsubscribe counts and warns', async () => {
        const queue = await queueOf(['a', 'b', 'c']);
        await (await c.queen.take(queue, ['a', 'b', 'c'], { ...G, consumerGroup: 'fast', batch: 3 })).complete();
        await (await c.queen.take(queue, ['a', 'b'], { ...G, batch: 2 })).complete();
        await c.queen.push(queue, ['d']);
        const held = await c.queen.take(queue, ['c'], { ...G, batch: 1 });
        assert.match((await why(queue, [])).out, /g holds back/);
        const refused = await ctl(['unsubscribe', queue, '-g', 'g'], { code: 1 });
        assert.match(refused.err, /skip: 0\. To deliver again: 3\.[^]*warning: g is not idle; leases[^]*--yes/);
        await held.complete();
        await (await c.queen.take(queue, ['d'], { ...G, consumerGroup: 'fast' })).complete();
        assert.match((await ctl(['unsubscribe', queue, '-g', 'g', '--dry-run'], { warns: true })).err, /g is not idle and may/);

        await ageGroup(c.instance, queue, 'g');
        const idle = await why(queue, ['unsubscribe']);
        assert.match(idle.out, /\ng .* idle\n[^]*skips 0 messages and receives 3 again/);
        assert.match((await idle.paste(0, '--yes')).out, /Removed g/);
    });

    it('offers neither a dead letter nor maxDeliveries for a consumer that is only slow', async () => {
        const queue = await queueOf(['a']);
        for (let i = 0; i < 3; i++) {
            const batch = await c.queen.take(queue, ['a'], G);
            await crash(c, batch);
            await batch.ack([['a']]);
        }
        assert.match((await why(queue, [])).out, /longer than its lease[^]*Raise leaseTime/);
        await c.queen.take(queue, ['a'], G);
        await why(queue, []);
    });

    it('shows the suspect batch of a crash loop, and its commands end the loop', async () => {
        const ids = ['a', 'poison', 'c'], queue = await queueOf(ids), take = (expected) => c.queen.take(queue, expected, { ...G, batch: 3 });
        for (let i = 0; i < 2; i++) await crash(c, await take(ids));
        await take(ids);
        const loop = await why(queue, ['configure', 'end-lease']);
        assert.match(loop.out, /crash_loop[^]*expiries: 2, with a batch of 3[^]*from offset 0 to 2/);
        const add = await ctl(['dlq', 'add', queue, '-g', 'g', '-p', 'Default', '--end-lease', '--dry-run']);
        assert.match(add.err, /skip: 1\. To deliver again: 2\. Leases to end: 1[^]*wrong message/);
        await loop.paste(0);
        const ended = await loop.paste(1, '--yes');
        assert.match(ended.err + ended.out, /deliver again: 3[^]*Ended the lease/);
        assert.match((await loop.paste(1)).out, /no lease/);

        await (await take(['a'])).complete();
        for (let i = 0; i < 2; i++) await crash(c, await take(['poison']));
        await c.queen.take(queue, ['c'], G, { waitMs: 60000 });
        const after = await why(queue, ['dlq reasons']);
        assert.match(after.out, /1 dead-lettered[^]*maxDeliveries: .* 2 /);
        assert.match((await after.paste(0)).out, /\n +1 /);
    });

    it('offers to dead-letter a leased head that crashes its consumer alone', async () => {
        const queue = await queueOf(['poison', 'b']), take = (id) => c.queen.take(queue, [id], { ...G, batch: 1 });
        for (let i = 0; i < 2; i++) await crash(c, await take('poison'));
        const between = await why(queue, ['configure', 'dlq add']);
        await take('poison');
        assert.match((await ctl(['dlq', 'add', queue, '-g', 'g', '-p', 'Default', '-y'], { code: 1 })).err, /--end-lease[^]*409/);
        assert.match((await between.paste(1, '--yes')).err, /Leases to end: 1\.\nEnded a lease/);
        await take('b');
        assert.match((await between.paste(1, '--dry-run')).err, /transaction b[^]*wrong message: it has not failed/);
    });

    it('shows the last error, and offers to skip only the message that failed', async () => {
        const queue = await queueOf(['a', 'b', 'c']);
        await crash(c, await c.queen.take(queue, ['a', 'b'], { ...G, batch: 2 }));
        assert.match((await why(queue, [])).out, /lease_expired[^]*any message of the expired batch/);
        await (await c.queen.take(queue, ['a', 'b'], { ...G, batch: 2 })).ack([['a', 'completed'], ['b', 'failed', 'card \x1b[2Jdeclined']]);
        const failing = await why(queue, ['dlq add']);
        assert.match(failing.out, /error: +card \\u001b\[2Jdeclined \(offset 1,/);
        assert.match((await failing.paste(0, '--yes')).err, /skip: 1\. To deliver again: 0/);
        assert.match((await ctl(['dlq', 'replay', queue, '--dry-run'])).err, /skip: 0\. To deliver again: up to 1 to each group/);
        await c.queen.take(queue, ['c'], G);
    });

    it('shows a full queue, its limits and its schedules', async () => {
        const queue = unique();
        await ctl(['configure', queue, 'maxSize=2', 'maxConcurrency=3', 'rateLimit=1/3600']);
        await ctl(['schedule', 'set', queue, 'k', '--every', '86400', '--payload', '1']);
        await c.queen.push(queue, ['a', 'b']);
        await c.queen.pop(queue, { ...G, autoAck: true });
        await c.queen.push(queue, ['c']);
        const { out, paste } = await why(queue, ['schedule list']);
        assert.match(out, /^\S+ 2 pending, 0 dead-lettered, full\n[^]*at most 3 partitions[^]*1 messages in 3600[^]*Schedules: 1,[^]*: rate_limit[^]*limited: +until/);
        assert.match((await paste(0)).out, / k .* 86400 /);
    });

    it('pauses a queue and a group, marks them, and offers to resume each', async () => {
        const name = unique(), queue = `-${name} '$x`;
        await c.queen.push(queue, ['a', 'b']);
        await (await c.queen.take(queue, ['a'], { ...G, batch: 1 })).complete();
        const lag = async () => (await ctl(['lag', '--', queue])).out;
        await ctl(['pause', '--', queue]);
        await c.queen.nothing(queue, G);
        assert.match((await ctl(['queues', '--search', name])).out, /STATE\n.* paused\n$/);
        assert.match(await lag(), /STATE\n.* queue paused\n$/);
        await ctl(['pause', '-g', 'g', '--', queue]);
        const { paste } = await why(queue, ['resume', 'resume']);
        await paste(0);
        await c.queen.nothing(queue, G);
        assert.match(await lag(), /STATE\n.*\d +paused\n$/);
        await paste(1);
        await c.queen.take(queue, ['b'], G);
        for (const args of [['pause', name], ['pause', '-g', 'misspelled', '--', queue], ['configure', name]]) await ctl(args, { code: 5 });
    });

    it('pauses a group before its first pop only if that is confirmed', async () => {
        const queue = await queueOf(['a']);
        assert.match((await ctl(['pause', queue, '-g', 'g'], { code: 5 })).err, /has no group g[^]*--yes/);
        await ctl(['resume', queue, '-g', 'g', '--yes'], { code: 5 });
        await ctl(['pause', queue, '-g', 'g', '--yes']);
        const { paste } = await why(queue, ['resume']);
        await c.queen.nothing(queue, G);
        await paste(0);
        await c.queen.take(queue, ['a'], G);
    });
});
