// queenctl changes all or nothing, asks before it deletes, and copies a whole queue.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { unique, useQueen } from '../../lib/queen.mjs';
import { finish, jsonLines } from './program.mjs';

describe('careful changes with queenctl', { concurrency: 3 }, () => {
    const c = useQueen();
    const ctl = (args, options) => finish(c, args, options);
    const shown = async (queue) => (await c.queen.get(`/api/v1/resources/queues/${queue}`)).json;

    async function filled() {
        const queue = unique();
        await c.queen.push(queue, ['a', 'b']);
        return queue;
    }

    it('configure takes units', async () => {
        const { out } = await ctl(['configure', await filled(), 'retentionEnabled=true', 'retentionBytes=5GB', 'retentionSeconds=1.5d']);
        assert.match(out, /retentionBytes +5000000000 +bytes\nretentionSeconds +129600 /);
    });

    it('configure applies all options or none', async () => {
        const queue = await filled(), missing = unique();
        for (const bad of ['retentionBytes=x', 'leaseTime=0', 'minPopWaitTime=1.5h']) {
            await ctl(['configure', queue, 'retentionEnabled=true', bad], { code: 1 });
            await ctl(['configure', missing, bad], { code: 1 });
        }
        await ctl(['configure', queue, '-g', 'g', 'retryLimit=7', 'leaseTime=0'], { code: 1 });
        const { options, groupOptions } = await shown(queue);
        assert.deepEqual([options.retentionEnabled, groupOptions], [false, undefined]);
        await ctl(['configure', missing], { code: 5 });
    });

    it('configure and apply count what they would delete, and ask', async () => {
        for (const command of [(queue) => ['configure', queue, 'maxWaitTimeSeconds=50'], () => ['apply', '-']]) {
            const queue = await filled(), input = JSON.stringify({ queues: { [queue]: { options: { maxWaitTimeSeconds: 50 } } } });
            const count = new RegExp(`Messages to delete from ${queue}: 2\\. Unread among them: 2\\.`);
            const { err } = await ctl(command(queue), { input, code: 1 });
            assert.match(err, count);
            assert.match(err, /add --yes/);
            assert.match((await ctl([...command(queue), '--dry-run'], { input })).err, count);
            assert.equal((await shown(queue)).options.maxWaitTimeSeconds, 0);
            await ctl([...command(queue), '--yes'], { input });
            assert.equal((await shown(queue)).options.maxWaitTimeSeconds, 50);
        }
    });

    it("apply lists each option that an omitted group loses", async () => {
        const queue = unique(), file = (groups) => JSON.stringify({ queues: { [queue]: { groups } } });
        await ctl(['apply', '-'], { input: file({ a: { options: { leaseTime: 9, retryLimit: 1 } }, b: { options: { leaseTime: 9, retryLimit: 1 } } }) });
        const { out, err } = await ctl(['apply', '-', '--dry-run'], { input: file({ b: { options: { leaseTime: 8, retryLimit: 1, retryDelay: 5 } } }), warns: true });
        assert.deepEqual(out.replaceAll(queue, 'q').trimEnd().split('\n'),
            ['- q: group a: leaseTime 9', '- q: group a: retryLimit 1', '~ q: group b: leaseTime 9 -> 8', '+ q: group b: retryDelay 5']);
        assert.match(err, /Would make 4 changes/);
    });

    it('seek creates a group, after a warning and consent', async () => {
        const queue = await filled(), seek = ['seek', queue, '-g', 'later', '--to', 'start'];
        assert.match((await ctl(seek, { code: 1 })).err, /would create it[^]*--yes/);
        await ctl([...seek, '--yes'], { warns: true });
        await c.queen.take(queue, ['a', 'b'], { consumerGroup: 'later' });
        await ctl(['seek', unique(), '-g', 'later', '--to', 'start', '--yes'], { code: 5 });
    });

    it('tail gives a whole queue, which push copies', async () => {
        const queue = unique(), copy = unique();
        const ids = Array.from({ length: 10_001 }, (_, i) => `m${i}`), partitions = ids.slice(0, 1001);
        for (let i = 0; i < ids.length; i += 5000) await c.queen.push(queue, ids.slice(i, i + 5000), 'long');
        await c.queen.post('/api/v1/push', { items: partitions.map((id) => ({ queue, partition: id, transactionId: id, payload: 1 })) });
        const { out } = await ctl(['tail', queue, '--json', '-n', 'all']);
        assert.equal(jsonLines(out).length, ids.length + partitions.length);
        await ctl(['push', copy, '--items'], { input: out });
        assert.equal((await shown(copy)).totals.total, ids.length + partitions.length);
        const copied = jsonLines((await ctl(['tail', copy, '--json', '-n', 'all', '-p', 'long'])).out);
        assert.deepEqual(copied.map(({ transactionId }) => transactionId), ids);
        assert.match((await ctl(['tail', queue, '-n', '10001'], { code: 2 })).err, /or all/);
        await ctl(['tail', queue, '-n', 'all', '-p', 'missing'], { code: 5 });
    });
});
