// The private cluster on a file system that really fills. The tests run in order on one instance.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { hold } from '../lib/hold.mjs';
import { signalPostgres } from '../lib/postgres.mjs';
import { Batch, Queen, until as untilWithin } from '../lib/queen.mjs';
import { MIB, skipWithoutMount, SmallDisk } from '../lib/small_disk.mjs';

const FULL = [507, '{"error":"storage_full","code":"storage_full"}'];
const DISK_MIB = 256;
const RESERVE = 64 * MIB;
const noise = (bytes) => randomBytes((bytes * 3) / 4).toString('base64');
const HALF_MIB = Buffer.from(noise(MIB / 2)); // each message is compressed alone, so all can have this payload
const until = (condition, what) => untilWithin(condition, what, 120000);
const PUT = { op: 'put', ns: 'n', key: 'k', value: 1, forever: true };

describe('a disk that fills, with default settings', { skip: skipWithoutMount('the test of a full disk'), timeout: 900000 }, () => {
    let disk, instance, queen;
    before(async () => {
        disk = new SmallDisk(DISK_MIB);
        instance = await disk.instance();
        await instance.up();
        queen = new Queen(instance);
    });
    after(async () => {
        try {
            queen?.close();
            disk?.release();
            await instance?.down();
        } finally {
            disk?.remove();
        }
    });

    const push = (queue, bytes = 4) => queen.pushItems([{ queue, partition: 'p', payload: noise(bytes) }]);
    const pushHalfMib = (queue, partition = 'p') => queen.post('/api/v1/push',
        Buffer.concat([Buffer.from(`{"items":[{"queue":"${queue}","partition":"${partition}","payload":"`), HALF_MIB, Buffer.from('"}]}')]));
    const storage = async () => (await queen.get('/health')).json.storage;
    const becomes = (state) => until(async () => await storage() === state, () => `storage is ${state}; ${disk.free() / MIB} MiB are free\n${instance.log('keeper')}`);
    const gauge = async (name) => Number(new RegExp(`^queen_storage_${name} (\\d+)`, 'm').exec((await queen.get('/metrics/prometheus')).text)[1]);
    const ballast = (mib) => until(() => fs.statSync(`${instance.runDir}/postgres/ballast`, { throwIfNoEntry: false })?.size === mib * MIB, 'the ballast');
    const sqlRefuses = (state) => until(async () => await instance.psql("select current_setting('queen.storage_full', true)") === state, `queen.storage_full is ${state}`);
    const assertFull = (answer) => assert.deepEqual([answer.status, answer.text], FULL);
    const assertNoFailure = () => assert.doesNotMatch(instance.log('postgres'), /No space left|PANIC/);

    /* Eight producers push to the queues in turn until the disk is full. Resolves to the number of stored messages. */
    async function produce(queues) {
        let stored = 0, sent = 0;
        await Promise.all(Array.from({ length: 8 }, async (_, producer) => {
            for (;;) {
                const answer = await pushHalfMib(queues[sent++ % queues.length], `p${producer}`);
                if (answer.status === 201) {
                    assert.equal(answer.json[0].status, 'queued', answer.text);
                    stored++;
                } else {
                    assertFull(answer);
                    if (await storage() === 'full') return;
                }
            }
        }));
        return stored;
    }

    /* The WAL overshoots its limit by as much as checkpoints lag, so the disk counts as full only after one. */
    async function fill(...queues) {
        let stored = 0;
        disk.release();
        do {
            stored += await produce(queues);
            await instance.psql('checkpoint');
        } while (await storage() !== 'full');
        assert.ok(disk.free() > RESERVE * 0.7, `${disk.free()} bytes are left`);
        if (disk.free() > RESERVE - 4 * MIB) disk.leave(RESERVE - 4 * MIB); // so that one WAL segment less does not end it
        assertNoFailure();
        return stored;
    }

    async function consume(queue, status = 'completed') {
        let count = 0;
        for (let answer; (answer = await queen.pop(queue, { batch: status === 'dlq' ? 1 : 8 })).status !== 204;) {
            assert.equal(answer.status, 200, answer.text);
            const batch = new Batch(queen, answer.json);
            for (const result of await batch.ack(batch.messages.map((m) => [m.transactionId, status]))) assert.equal(result.success, true, result.error);
            count += batch.messages.length;
        }
        return count;
    }

    async function resumes() {
        await becomes('ok');
        for (let i = 0; i < 20; i++) await queen.push('small', [noise(12)]);
        assertNoFailure();
    }

    async function replaceKeeper() {
        const starts = () => instance.log('keeper').split('keeper: ready').length;
        const earlier = starts();
        await instance.killAll('keeper');
        await until(() => starts() > earlier, 'a new keeper');
    }

    let stored;
    it('refuses a push that would not fit, and takes a small one', async () => {
        disk.leave(RESERVE + 20 * MIB);
        assertFull(await push('large', 24 * MIB));
        // nginx may still hold the body in a file.
        await until(async () => (await queen.pushItems([{ queue: 'small', transactionId: 'first', payload: 1 }])).status === 201, 'a small push');
    });

    it('refuses whatever adds data, and reports it', async () => {
        assert.equal((await queen.post('/api/v1/kv', { operations: [PUT] })).status, 200);
        stored = await fill('large');
        assert.ok(stored > 100, `only ${stored} messages fit`);
        assertFull(await push('small'));
        assertFull(await queen.post('/api/v1/kv', { operations: [PUT] }));
        assertFull(await queen.post('/api/v1/transaction', { kv: [PUT] }));
        await sqlRefuses('on');
        await assert.rejects(instance.psql("select queen.push('small', 'p', '1'::text)"), /storage_full/);
        const health = await queen.get('/health');
        assert.deepEqual([health.status, health.json.status, health.json.storage], [200, 'healthy', 'full']);
        assert.deepEqual([await gauge('full'), await gauge('reserve_bytes')], [1, RESERVE]);
        assert.ok(await gauge('free_bytes') < RESERVE * 1.2);
        assert.match((await queen.get('/metrics/prometheus')).text, /^queen_refusals_total\{class="producing",reason="storage_full"\} [1-9]/m);
        await assert.rejects(instance.queenctl('doctor'), /error: +storage: pushes are refused/);
    });

    it('serves consumers, locks and deletes, and restarts', async () => {
        const { messages: [{ transactionId, partitionId }], leaseId } = await queen.take('small', ['first']);
        assert.equal((await queen.extend(leaseId)).status, 200);
        const settled = await queen.post('/api/v1/transaction', { operations: [{ type: 'ack', transactionId, partitionId, status: 'completed' }], kv: [PUT] });
        assert.equal(settled.json.success, true, settled.text);
        assert.equal((await queen.request('DELETE', '/api/v1/kv/n/k')).status, 200);
        const lock = await queen.post('/api/v1/locks', { operations: [{ op: 'acquire', name: 'l', ttlSeconds: 5 }] });
        assert.equal(lock.status, 200, lock.text);
        assert.equal(await consume('large'), stored);
        await instance.down();
        await instance.up();
        await fill('large');
    });

    it('resumes after the queue is deleted, once no snapshot needs it, even if the keeper is killed', async () => {
        const release = await hold(instance, 'set transaction isolation level repeatable read; select count(*) from queen.queues');
        try {
            assert.equal((await queen.delete('large')).status, 200);
            await until(async () => await instance.psql('select count(*) from queen.log_segments where length(blob) > 10000') === '0', 'the purge');
            const vacuums = async () => Number(await instance.psql("select pg_stat_get_vacuum_count('queen.log_segments'::regclass)"));
            const before = await vacuums();
            await until(async () => await vacuums() >= before + 2, 'a whole round of the keeper');
            assert.equal(await storage(), 'full');
            await instance.killAll('keeper');
        } finally {
            await release();
        }
        await resumes();
        await until(() => disk.free() > RESERVE + 40 * MIB, 'the space is back');
    });

    it('reuses the space of a cleared queue inside a table that stays large, and stops again', async () => {
        const first = await fill('kept', 'cleared');
        assert.equal((await queen.request('DELETE', '/api/v1/queues/cleared/clear')).status, 200);
        await resumes();
        await until(async () => await gauge('reusable_bytes') > 8 * MIB, 'reusable space');
        const second = await fill('kept');
        assert.ok(second > first / 5 && second < first, `${first} messages, then ${second}`);
    });

    it('resumes after retention', async () => {
        await queen.configure('kept', { retentionEnabled: true, retentionSeconds: 1 });
        await resumes();
        await until(() => disk.free() > RESERVE + 40 * MIB, 'the space is back');
    });

    it('resumes after a purge of dead letters', async () => {
        for (let i = 0; i < 40; i++) await pushHalfMib('failing');
        assert.equal(await consume('failing', 'dlq'), 40);
        await push('last');
        await consume('last', 'dlq');
        await instance.psql('vacuum full queen.log_segments');
        await instance.psql('checkpoint');
        disk.leave(RESERVE - MIB);
        await becomes('full');
        assert.equal((await queen.request('DELETE', '/api/v1/dlq?queue=failing')).status, 200);
        await resumes();
        assert.equal((await queen.dlq({ queue: 'last' })).json.messages.length, 1);
    });

    it('holds timers back in the last quarter of the reserve', async () => {
        // PostgreSQL may free a WAL segment meanwhile. The timer then fires rightly, and the test starts again.
        await until(async () => {
            disk.release();
            await becomes('ok');
            const timer = { op: 'schedule', queue: 'later', timerKey: 'k', txn: 't', delayMs: 3600000, payload: 'e30=' };
            assert.equal((await queen.post('/api/v1/timers', { operations: [timer] })).status, 200);
            await instance.psql('checkpoint');
            disk.leave(10 * MIB);
            await replaceKeeper(); // which measures the disk before it fires anything
            await instance.psql('update queen.log_timers set deliver_at = now(), visible_at = now()');
            const { status } = await queen.pop('later', { wait: true, timeout: 1500, autoAck: true });
            assert.ok(status === 204 || disk.free() >= RESERVE / 4, `the timer fired with ${disk.free()} bytes free`);
            return status === 204;
        }, 'the disk stays nearly full');
        disk.release();
        await queen.take('later', ['t'], {}, { waitMs: 25000 });
    });

    /* Makes a table of 24 MiB, more than the ballast. The result shrinks it with too little WAL to cause a checkpoint,
     * and gives the condition that a recovery would no longer make it grow again. */
    async function shrinkable(table) {
        await instance.psql(`create table ${table} with (fillfactor = 10) as select repeat('x', 500) from generate_series(1, 3072)`);
        return async () => {
            await instance.psql(`delete from ${table}`);
            const position = await instance.psql('select pg_current_wal_lsn()');
            await instance.psql(`truncate ${table}`);
            return async () => await instance.psql(`select redo_lsn > '${position}' from pg_control_checkpoint()`) === 't';
        };
    }

    it('survives another program that takes every byte, even what tables have just given back', async (t) => {
        t.after(() => disk.release());
        disk.resize(352); // room for the two tables
        await ballast(352 / 16);
        await queen.push('waiting', ['a', 'b']);
        await instance.psql('vacuum'); // so that no other table shrinks just before the crash
        const [shrinkEarly, shrinkLate] = [await shrinkable('early'), await shrinkable('late')];
        await instance.psql('checkpoint');
        await replaceKeeper(); // the old one may remember the size without the tables
        const earlyIsSafe = await shrinkEarly();
        disk.leave(0);
        await until(() => disk.free() > MIB, 'the keeper makes room');
        assertFull(await push('small'));
        await (await queen.take('waiting', ['a'], { batch: 1 })).complete();
        await until(earlyIsSafe, 'a checkpoint after the disk has filled');
        await until(await shrinkLate(), 'a checkpoint after a table has shrunk on the full disk');

        disk.leave(0);
        await signalPostgres(`${instance.runDir}/postgres/data`, 'SIGKILL');
        await until(() => instance.psql('select 1').catch(() => false), () => `PostgreSQL is back\n${instance.log('postgres').slice(-1000)}`);
        await (await queen.take('waiting', ['b'], {}, { waitMs: 25000 })).complete();
        disk.release();
        await becomes('ok');
    });

    it('refuses pushes while it cannot read the disk', async () => {
        fs.chmodSync(`${instance.runDir}/postgres`, 0);
        try {
            assert.equal(await storage(), 'unknown');
            await until(async () => (await push('small')).status === 507, 'a refusal');
        } finally {
            fs.chmodSync(`${instance.runDir}/postgres`, 0o700);
        }
        await becomes('ok');
    });

    it('takes pushes on a larger disk that is 90% full', async () => {
        disk.resize(1024);
        await ballast(64);
        disk.leave(100 * MIB);
        assert.equal(await storage(), 'ok');
        assert.equal((await push('small', MIB)).status, 201);
    });
});
