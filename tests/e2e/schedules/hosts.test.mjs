// Schedules on two hosts. The first has no encryption key. The second has one, requires tokens, and reaches
// PostgreSQL through a relay. The tests run in order.
import assert from 'node:assert/strict';
import { createCipheriv, createHash, randomUUID } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { blocked, hold } from '../../lib/hold.mjs';
import { signal, startInstance } from '../../lib/instance.mjs';
import { addSchedules, changeSchedules, schedulesAreAhead, storedSchedulePayload } from '../../lib/internals/schedules.mjs';
import { segmentBytes } from '../../lib/internals/segments.mjs';
import { lockPartitionsSql } from '../../lib/internals/log_locks.mjs';
import { deleteQueueRow } from '../../lib/internals/stored_queue.mjs';
import { copyTimer, timerCount } from '../../lib/internals/timers.mjs';
import { beforeWrites, WRITES } from '../../lib/internals/write_hooks.mjs';
import { startPgRelay } from '../../lib/pg_relay.mjs';
import { assertError, Queen, unique, until, useQueen } from '../../lib/queen.mjs';
import { act, fired, makeDue, NEVER, past, PATIENCE_MS, put, schedulePath, show, storedIds, tryPut, untilSchedule } from '../../lib/schedules.mjs';
import { bearer, SECRET, sign } from '../../lib/tokens.mjs';

const KEY = 'a1'.repeat(32), OLD_KEY = 'b2'.repeat(32);
const QUICK = { QUEEN_FALLBACK_POLL_MS: '100' };
const waiting = { wait: true, timeout: PATIENCE_MS, subscriptionMode: 'all' };

/* The start of an envelope, in hex. */
const markOf = (key) => `01${createHash('sha256').update(key, 'hex').digest('hex').slice(0, 16)}`;

function envelope(key, text) {
    const nonce = Buffer.alloc(12), cipher = createCipheriv('aes-256-gcm', Buffer.from(key, 'hex'), nonce);
    return Buffer.concat([Buffer.from(markOf(key), 'hex'), nonce, cipher.update(text), cipher.final(), cipher.getAuthTag()]);
}

describe('schedules on two hosts', () => {
    let relay, keyed, admin;
    after(async () => {
        keyed?.close();
        await keyed?.instance.stop();
        await relay?.close();
    });
    const c = useQueen({ workers: 1, env: QUICK });
    before(async () => {
        relay = await startPgRelay(`${c.instance.runDir}/postgres/.s.PGSQL.5432`);
        keyed = new Queen(await startInstance({ workers: 1, env: {
            ...QUICK, QUEEN_DATABASE_URL: `host=127.0.0.1 port=${relay.port} user=queen dbname=queen sslmode=disable`,
            QUEEN_ENCRYPTION_KEY: KEY, QUEEN_ENCRYPTION_OLD_KEYS: OLD_KEY, QUEEN_LOG_FORMAT: 'json',
            JWT_ENABLED: 'true', JWT_SECRET: SECRET, JWT_TENANT_CLAIM: 'tenant',
        } }));
        admin = bearer(await sign({ role: 'operator', sub: 'root' }));
    });

    const sql = (text) => c.instance.psql(text);
    const untilSql = (text) => until(async () => (await sql(text)) === 't', text, PATIENCE_MS);
    const storedStart = async (queue) => (await storedSchedulePayload(c.instance, queue)).toString('hex', 0, 9);
    const segmentsWith = async (queue, hex) => (await segmentBytes(c.instance, queue)).filter((bytes) => bytes.includes(hex, 'hex')).length;

    const setTimer = (queue, delayMs) => c.queen.post('/api/v1/timers', [{ op: 'schedule', queue, timerKey: 'k', txn: 't', delayMs, payload: 'e30=' }]);

    async function withoutKeeperOf(instance, work) {
        const pids = await until(() => instance.pids().keeper.length > 0 && instance.pids().keeper, 'a keeper runs', PATIENCE_MS);
        signal(pids, 'SIGSTOP');
        try {
            await work();
        } finally {
            signal(pids, 'SIGCONT');
        }
    }

    it('a lost answer or a broken connection pushes a tick once, without deduplication', async () => {
        const queue = unique(), faults = ['after', 'during', 'before'];
        await c.queen.configure(queue, { dedupWindowSeconds: 0 });
        await put(c.queen, queue, 'k');
        await withoutKeeperOf(c.instance, async () => {
            for (const [second, when] of faults.entries()) {
                relay.cut('schedules_fire', when);
                await makeDue(c.instance, queue, second);
                await fired(c.queen, queue, 'k', second);
                assert.equal(relay.hits, 1);
            }
        });
        assert.deepEqual(await storedIds(c.queen, queue), faults.map((_, second) => `k@${past(second)}`));
    });

    it('thousands that are due at once fire once each, while keepers race and are killed', async () => {
        const queue = unique(), count = 3000;
        await c.queen.configure(queue, { dedupWindowSeconds: 0 });
        await c.queen.push(queue, ['first']);
        const release = await hold(c.instance, lockPartitionsSql(queue));
        try {
            await addSchedules(c.instance, queue, count, { everySeconds: NEVER, nextAt: past(0) });
            await blocked(c.instance, 1);
            signal([...c.instance.pids().keeper, ...keyed.instance.pids().keeper], 'SIGKILL');
        } finally {
            await release();
        }
        await until(() => schedulesAreAhead(c.instance, queue), 'all have fired', PATIENCE_MS);
        const { messages } = (await c.queen.pop(queue, { ...waiting, batch: 2 * count })).json;
        assert.deepEqual(messages.map((m) => m.transactionId).sort(),
            ['first', ...Array.from({ length: count }, (_, n) => `${n + 1}@${past(0)}`)].sort());
        await c.queen.delete(queue);
    });

    /* While `work` runs, PostgreSQL runs this statement before each of the writes. */
    async function withTrigger(writes, statement, work) {
        const remove = await beforeWrites(c.instance, writes, statement);
        try {
            await work();
        } finally {
            await remove();
        }
    }

    it('timers and schedules are put off although the error is cut, and refused timers hold up no schedule', async () => {
        const [bad, good] = [unique(), unique()];
        const refuse = "raise exception '%', repeat('é', 200)";
        for (const queue of [bad, good]) await put(c.queen, queue, 'k');
        await deleteQueueRow(c.instance, bad);
        await withTrigger([WRITES.queue(bad)], refuse, async () => {
            await setTimer(bad, 0);
            await until(async () => (await c.queen.get(`/api/v1/timers/${bad}/k`)).json.lastError === 'é'.repeat(127), 'the timer is put off', PATIENCE_MS);
            await copyTimer(c.instance, bad, 2000);
            for (const queue of [bad, good]) await makeDue(c.instance, queue, 0);
            await fired(c.queen, good, 'k', 0);
            await untilSchedule(c.queen, bad, 'k', (s) => s.lastError === 'é'.repeat(127));
            await c.queen.delete(bad);
        });
    });

    it('slow schedules that are always due leave timers more than one statement a turn', async () => {
        const queue = unique();
        await setTimer(queue, 3600000);
        await withoutKeeperOf(keyed.instance, () => withTrigger([WRITES.segmentOfOne], 'perform pg_sleep(1)', async () => { // a tick takes its whole interval
            await put(c.queen, queue, 'k', { everySeconds: 1, payload: 1 });
            await makeDue(c.instance, queue, 0);
            await untilSql("select count(*) > 0 from pg_stat_activity where wait_event = 'PgSleep'");
            await copyTimer(c.instance, queue, 1000);
            await until(async () => await timerCount(c.instance, queue) === 1, 'the copies have fired', PATIENCE_MS);
            await c.queen.request('DELETE', schedulePath(queue, 'k'));
        }));
        const { messages } = (await c.queen.pop(queue, { ...waiting, batch: 2000, autoAck: true })).json;
        assert.match(messages.map((m) => m.transactionId[0]).join(''), /t{101}/);
        await c.queen.delete(queue);
    });

    it('while PostgreSQL reports a full disk, a new schedule gets 507 and a tick waits', async () => {
        const queue = unique();
        await put(c.queen, queue, 'k');
        await sql('create sequence queen.test_tries');
        await withTrigger([WRITES.schedule, WRITES.segment], "perform nextval('queen.test_tries'); raise disk_full", async () => {
            await makeDue(c.instance, queue, 0);
            await untilSql('select is_called from queen.test_tries');
            assertError(await tryPut(c.queen, queue, 'new', { everySeconds: 1, payload: 1 }), 507, /storage_full/);
            assert.equal((await put(c.queen, queue, 'k')).overdueSince, past(0));
        });
        await fired(c.queen, queue, 'k', 0);
        assert.deepEqual(await storedIds(c.queen, queue), [`k@${past(0)}`]);
    });

    it('the switches of timers apply, and push maintenance does not', async () => {
        const queue = unique(), set = (route, body) => c.queen.post(`/api/v1/system/${route}`, body);
        await put(c.queen, queue, 'k');
        await set('kv-timers', { timersSchedule: false, timersFire: false });
        await set('maintenance', { enabled: true });
        assertError(await tryPut(c.queen, queue, 'new', { everySeconds: 1, payload: 1 }), 503, /timers_disabled/);
        await makeDue(c.instance, queue, 0);
        assert.equal((await put(c.queen, queue, 'k')).overdueSince, past(0));
        await set('kv-timers', { timersSchedule: true, timersFire: true });
        await fired(c.queen, queue, 'k', 0);
        await set('maintenance', { enabled: false });
    });

    it('encryption covers the schedule and its ticks, also if it is turned on after the PUT', async () => {
        const queue = unique(), body = { everySeconds: NEVER, payload: 'secret', headers: { a: 'b' } };
        await put(c.queen, queue, 'k', body);
        await keyed.post('/api/v1/configure', { queue, options: { encryptionEnabled: true } }, admin);
        await until(async () => (await tryPut(c.queen, queue, 'k', body)).json.code === 'encryption_key_missing', 'the host without a key refuses', PATIENCE_MS);
        await withoutKeeperOf(keyed.instance, async () => {
            await makeDue(c.instance, queue, 0);
            await untilSchedule(c.queen, queue, 'k', (s) => /no QUEEN_ENCRYPTION_KEY/.test(s.lastError));
            await changeSchedules(c.instance, queue, { retryAt: 'infinity' }); // a keeper with a key does not wait
            assert.deepEqual(await storedIds(c.queen, queue), []);
        });
        const shown = await fired(c.queen, queue, 'k', 0);
        assert.deepEqual([shown.encrypted, shown.payload, typeof shown.decryptionError], [true, null, 'string']);
        await withoutKeeperOf(keyed.instance, async () => {
            await makeDue(c.instance, queue, 1);
            await fired(c.queen, queue, 'k', 1);
        });
        assert.deepEqual([await storedStart(queue), await segmentsWith(queue, markOf(KEY))], [markOf(KEY), 2]);
        const { messages } = (await keyed.pop(queue, { ...waiting, batch: 9 }, admin)).json;
        assert.deepEqual(messages.map((m) => [m.data, m.headers]), Array(2).fill(['secret', { a: 'b' }]));
        const changes = [];
        for (const payload of ['other', 'other', 'third']) changes.push((await put(keyed, queue, 'k', { ...body, payload }, admin)).changed);
        assert.deepEqual([changes, await storedStart(queue)], [[true, false, true], markOf(KEY)]);
    });

    it('a tick moves a schedule to the current key, and waits if its key is unknown', async () => {
        const [old, unknown] = [unique(), unique()];
        await withoutKeeperOf(c.instance, async () => {
            for (const [queue, key] of [[old, OLD_KEY], [unknown, 'c3'.repeat(32)]]) {
                await put(c.queen, queue, 'k');
                await changeSchedules(c.instance, queue, { payload: envelope(key, '"secret"'), nextAt: past(0) });
            }
            assert.equal((await fired(keyed, old, 'k', 0, admin)).payload, 'secret');
            assert.deepEqual([await storedStart(old), await segmentsWith(old, markOf(KEY))], [markOf(KEY), 1]);
            assert.equal((await untilSchedule(c.queen, unknown, 'k', (s) => /key/.test(s.lastError))).lastFiredAt, null);
            await c.queen.delete(unknown);
        });
    });

    it('a run or a pause whose commit is not confirmed happens once, without deduplication', async () => {
        const queue = unique();
        await c.queen.configure(queue, { dedupWindowSeconds: 0 });
        await put(c.queen, queue, 'k');
        for (const [action, field, value] of [['run', 'status', 'queued'], ['pause', 'changed', true]]) {
            relay.cut(`schedule_${action}`, 'after');
            assert.equal((await act(keyed, queue, 'k', action, {}, admin)).json[field], value);
            assert.equal(relay.hits, 1);
        }
        assert.equal((await storedIds(c.queen, queue)).length, 1);
    });

    it('a run encrypts as a tick does', async () => {
        const queue = unique(), body = { everySeconds: NEVER, payload: 'secret' };
        const run = (host, options) => act(host, queue, 'k', 'run', {}, options);
        const store = (key) => changeSchedules(c.instance, queue, { payload: envelope(key, '"secret"') });
        await put(c.queen, queue, 'k', body);
        await keyed.post('/api/v1/configure', { queue, options: { encryptionEnabled: true } }, admin);
        await until(async () => (await tryPut(c.queen, queue, 'k', body)).status === 503, 'the host without a key refuses', PATIENCE_MS);
        assert.equal((await run(c.queen)).json.code, 'encryption_key_missing');
        await run(keyed, admin);
        await store(OLD_KEY);
        await run(keyed, admin);
        assert.equal((await run(c.queen)).status, 200);
        await store('c3'.repeat(32));
        assertError(await run(keyed, admin), 503, /cannot run the schedule.*key/);
        assert.deepEqual([await segmentsWith(queue, markOf(KEY)), await segmentsWith(queue, markOf(OLD_KEY))], [2, 1]);
        assert.deepEqual((await keyed.pop(queue, { ...waiting, batch: 9 }, admin)).json.messages.map((m) => m.data), Array(3).fill('secret'));
    });

    it('tenants and queue claims keep schedules apart, and changes are audited', async () => {
        const queue = unique(), [ours, theirs] = [randomUUID(), randomUUID()];
        const token = async (claims) => bearer(await sign({ role: 'read-write', sub: 'alice', tenant: ours, ...claims }));
        const [alice, confined, other] = await Promise.all([{}, { queues: [`${queue}-b`] }, { tenant: theirs }].map(token));
        const listed = async (who, after = '') => (await keyed.get(`/api/v1/schedules?limit=1&after=${after}`, who)).json;
        for (const name of [queue, queue, `${queue}-b`]) await put(keyed, name, 'k', undefined, alice);
        await put(keyed, queue, 'k', { everySeconds: NEVER, payload: 2 }, other);
        const first = await listed(alice);
        const pages = [first, await listed(alice, first.nextAfter), await listed(confined), await listed(other)];
        assert.deepEqual(pages.map((page) => [page.truncated, ...page.schedules.flatMap((s) => [s.queue, s.payload])]),
            [[true, queue, 1], [false, `${queue}-b`, 1], [false, `${queue}-b`, 1], [false, queue, 2]]);
        assert.ok(!(await c.queen.get('/api/v1/schedules?limit=1000')).text.includes(queue));
        for (const method of ['GET', 'PUT', 'DELETE']) assert.equal((await keyed.request(method, schedulePath(queue, 'k'), confined)).status, 403);

        await makeDue(c.instance, queue, 0);
        const { messages } = (await keyed.pop(queue, { ...waiting, batch: 9 }, alice)).json;
        assert.deepEqual(messages.map((m) => [m.data, m.producerSub]), [[1, 'alice']]);
        await keyed.request('DELETE', schedulePath(queue, 'k'), alice);
        const audited = () => keyed.instance.log('worker').split('\n').filter((line) => line.includes('"audit"') && line.includes(ours));
        await until(() => audited().length >= 3, 'the audit lines are written', PATIENCE_MS);
        assert.deepEqual(audited().map((line) => /schedule\.\w+/.exec(line)[0]), ['schedule.put', 'schedule.put', 'schedule.delete']);

        await c.instance.queenctl('tenant', 'delete', '--yes', ours);
        assert.deepEqual((await listed(alice)).schedules, []);
        assert.equal((await show(keyed, queue, 'k', other)).payload, 2);
    });
});
