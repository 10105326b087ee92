// PostgreSQL's clock is set back. The server runs under libfaketime, which reads the clock's offset from a file.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { startInstance } from '../../lib/instance.mjs';
import { databaseUrl, postgresBin, spawnServer, startPostgres } from '../../lib/postgres.mjs';
import { Batch, Queen, QUEUE_MODE, unique, until } from '../../lib/queen.mjs';

describe('a step of the database\'s clock', () => {
    let server, queen, offset = 0;

    function step(seconds) {
        offset += seconds;
        fs.writeFileSync(path.join(server.dir, 'clock.new'), `${offset < 0 ? '' : '+'}${offset}\n`);
        fs.renameSync(path.join(server.dir, 'clock.new'), path.join(server.dir, 'clock'));
    }

    before(async () => {
        server = await startPostgres();
        await server.ctl('stop');
        step(0);
        spawnServer(path.join(postgresBin, 'postgres'), ['-D', server.data, '-p', String(server.port)], path.join(server.dir, 'log'), {
            LD_PRELOAD: '/usr/$LIB/faketime/libfaketime.so.1', FAKETIME_TIMESTAMP_FILE: path.join(server.dir, 'clock'),
            FAKETIME_NO_CACHE: '1', FAKETIME_DONT_FAKE_MONOTONIC: '1', NO_FAKE_STAT: '1',
        });
        await until(() => server.psql('select 1').catch(() => false), 'PostgreSQL');
        queen = new Queen(await startInstance({ workers: 1, env: { QUEEN_DATABASE_URL: databaseUrl([server]) } }));
    });

    after(async () => {
        queen?.close();
        await queen?.instance.stop();
        await server?.remove();
    });

    async function filled(partitions) {
        const queue = unique();
        await queen.configure(queue, { retryDelay: 0 });
        for (const partition of partitions) await queen.push(queue, [partition], partition);
        return queue;
    }

    /* Returns true if the position committed, else the reason. */
    async function position(queue, partition, { leaseId } = {}) {
        const { json } = await queen.post('/api/v1/transaction', {
            positions: [{ queue, partition, consumerGroup: QUEUE_MODE, offset: 1 }], requiredLeases: leaseId ? [leaseId] : [] });
        return json.success || json.reason;
    }

    async function changed(entry) {
        const { safeTime, entries: [{ partitions, next }] } = (await queen.post('/api/v1/partitions/changed', { entries: [entry] })).json;
        return { safeTime, next, names: partitions.map(({ name }) => name).join('') };
    }

    /* Moves the clock past all writes so far, and reads once no transaction from before holds safeTime back. */
    async function changedLater(entry) {
        step(60);
        const now = 1000 * await server.psql('select floor(extract(epoch from now()))');
        return until(async () => {
            const page = await changed(entry);
            return Date.parse(page.safeTime) >= now && page;
        }, 'a current safeTime');
    }

    it('does not let a position commit twice under a lease of two partitions', async () => {
        const queue = await filled('ab');
        const batch = await queen.take(queue, ['a', 'b'], { partitions: 2, leaseSeconds: 600 });
        step(-20);
        assert.equal(await position(queue, 'a', batch), true);
        assert.equal(await position(queue, 'a', batch), 'rejected_ack');
        step(20);
        assert.equal(await position(queue, 'a', batch), 'rejected_ack');
        assert.equal(await position(queue, 'b', batch), true);
    });

    it('does not hide that another consumer has moved a cursor since the pop', async () => {
        const queue = await filled('a');
        const batch = await queen.take(queue, ['a'], { leaseSeconds: 600 });
        step(-20);
        await queen.push(queue, ['b'], 'b');
        await (await queen.take(queue, ['b'])).complete();
        step(20);
        assert.equal(await position(queue, 'b', batch), 'rejected_ack');
    });

    it('does not let a partial ack hide that a seek took another partition of the lease', async () => {
        const queue = await filled('b');
        await (await queen.take(queue, ['b'])).ack([['b', 'failed']]);
        await (await queen.take(queue, ['b'])).complete();
        step(-20);
        await queen.push(queue, ['a'], 'a');
        await queen.push(queue, ['b1', 'b2'], 'b');
        const batch = new Batch(queen, (await queen.pop(queue, { partitions: 2, batch: 3, leaseSeconds: 600 })).json);
        assert.equal(batch.messages.length, 3);
        assert.equal(await position(queue, 'a'), true);
        await batch.ack([['b1', 'completed']], { leaseId: undefined });
        const result = await position(queue, 'a', batch);
        step(20);
        assert.equal(result, 'rejected_ack');
    });

    it('does not refuse a position on a cursor that moved before the pop', async () => {
        const queue = await filled('b');
        await (await queen.take(queue, ['b'])).complete();
        step(-20);
        await queen.push(queue, ['a'], 'a');
        const result = await position(queue, 'b', await queen.take(queue, ['a']));
        step(20);
        assert.equal(result, true);
    });

    it('does not take a late completion for the end of a retry pause', async () => {
        const results = [];
        for (const seconds of [0, 20]) {
            const queue = await filled('b'), failed = await queen.take(queue, ['b']);
            await failed.ack([['b', 'failed']]);
            step(-seconds);
            await queen.push(queue, ['a'], 'a');
            const batch = new Batch(queen, (await queen.popPartition(queue, 'a')).json);
            assert.equal((await failed.ack([['b', 'completed']], { leaseId: undefined }))[0].success, true);
            results.push(await position(queue, 'b', batch));
            step(seconds);
        }
        assert.deepEqual(results, [true, true]);
    });

    it('does not take a late completion for the end of a pause that has ended before', async () => {
        const queue = unique(), delayed = { consumerGroup: QUEUE_MODE, transactionId: 'b', status: 'failed', delaySeconds: 5 };
        await queen.push(queue, ['b', 'b2'], 'b');
        const [{ partitionId, leaseId }] = (await queen.take(queue, ['b'], { batch: 1 })).messages;
        assert.equal((await queen.ack({ ...delayed, partitionId, leaseId })).json[0].success, true);
        step(10);
        await (await queen.take(queue, ['b'], { batch: 1 }, { waitMs: 20000 })).complete();
        step(-20);
        await queen.push(queue, ['a'], 'a');
        const batch = new Batch(queen, (await queen.popPartition(queue, 'a')).json);
        assert.equal((await queen.ack({ consumerGroup: QUEUE_MODE, transactionId: 'b2', status: 'completed', partitionId })).json[0].success, true);
        const result = await position(queue, 'b', batch);
        step(20);
        assert.equal(result, true);
    });

    for (const catchesUp of [false, true]) {
        it(`hides no write from partitions/changed ${catchesUp ? 'after' : 'before'} the clock has caught up`, async () => {
            const queue = await filled('ab');
            const first = await changedLater({ queue });
            step(-20);
            for (const partition of 'bc') await queen.push(queue, ['late'], partition);
            if (catchesUp) step(20);
            const second = await changed({ queue, since: first.safeTime });
            assert.equal(second.names, 'bc');

            step(-10);
            await queen.push(queue, ['later'], 'a');
            assert.match((await changed({ queue, since: second.safeTime })).names, /a/);

            const { safeTime } = await changedLater({ queue });
            assert.equal((await changed({ queue, since: safeTime })).names, '', 'the repeated reports end');
        });
    }

    it('hides no write between two pages of partitions/changed', async () => {
        const queue = await filled('ab');
        const first = await changedLater({ queue, limit: 1 });
        step(-20);
        await queen.push(queue, ['late'], 'a');
        step(20);
        const second = await changed({ queue, limit: 1, after: first.next });
        assert.deepEqual([first.names, second.names, second.next], ['a', 'b', null]);
        assert.equal((await changed({ queue, since: second.safeTime })).names, 'a');
    });
});
