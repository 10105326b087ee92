// Large acks, small acks and renewals share a worker's connections, and a flood of one kind lets the others through.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { hold } from '../../lib/hold.mjs';
import { lockCursorsSql } from '../../lib/internals/log_locks.mjs';
import { beforeWrites, WRITES } from '../../lib/internals/write_hooks.mjs';
import { ackOf, jobIds, jobQueue, wide } from '../../lib/jobs.mjs';
import { Batch, sleep, unique, until, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';

/** @typedef {import('node:test').TestContext} TestContext */
/** @typedef {import('../../lib/queen.mjs').Answer} Answer */

const LARGE = 300;
const PATIENCE = { timeout: 30000 };

describe('floods of acks and renewals', () => {
    // No deadline frees a connection here.
    const c = useQueen({ workers: 1, env: { QUEEN_REQUEST_TIMEOUT_MS: '600000', QUEEN_STMT_TIMEOUT_MS: '600000' } });

    /** A new queue whose messages are all in one lease. @param {'jobs' | 'ordered'} kind @param {number} count */
    async function leased(kind, count) {
        const ids = jobIds(count);
        const queue = kind === 'jobs' ? await jobQueue(c.queen, ids) : unique();
        if (kind === 'ordered') await c.queen.push(queue, ids);
        const batch = new Batch(c.queen, (await c.queen.pop(queue, { ...wide(count), leaseSeconds: 600 })).json);
        assert.equal(batch.messages.length, count);
        return { queue, batch };
    }

    /** @param {Batch} batch @param {string} status @param {object} [rest] */
    const ackAll = (batch, status, rest) =>
        c.queen.ackBatch(batch.messages.map((/** @type {any} */ m) => ackOf(m, status, { consumerGroup: undefined, ...rest })));

    /** @param {Answer} answer */
    function succeeded(answer) {
        assert.equal(answer.status, 200, answer.text);
        for (const result of [answer.json].flat()) assert.equal(result.success, true, answer.text);
    }

    /**
     * Keeps the statements with these writes busy, without a lock. Resolves to a function that lets the first so many writes go.
     * @param {TestContext} t
     * @param {{table: string, condition: string, event: string}[]} writes
     */
    async function slow(t, writes) {
        await c.instance.psql('create sequence public.tickets; create table public.served as select 0 as upto');
        const unhook = await beforeWrites(c.instance, writes, `declare ticket bigint := nextval('public.tickets');
            begin while ticket > (select upto from public.served) loop perform pg_sleep(0.05); end loop; end`);
        const serve = (upto = 1e9) => c.instance.psql(`update public.served set upto = ${upto}`);
        t.after(async () => {
            await serve();
            await unhook();
            await c.instance.psql('drop sequence public.tickets; drop table public.served');
        });
        return serve;
    }

    /** Waits until so many writes are kept busy, and all other requests have reached their lines. @param {number} count */
    async function stalled(count) {
        await until(async () => Number(await c.instance.psql('select last_value * is_called::int from public.tickets')) >= count, 'the flood runs');
        await quiet(c.instance);
    }

    /** @type {Record<string, {kind: 'jobs' | 'ordered', status: string, write: (queue: string) => any, rest?: object, count?: number}>} */
    const largeAcks = {
        'nacks of jobs': { kind: 'jobs', status: 'failed', write: WRITES.jobChange },
        'completions of jobs': { kind: 'jobs', status: 'completed', write: WRITES.jobRemoval },
        'dead letters of jobs': { kind: 'jobs', status: 'dlq', write: WRITES.letter },
        'results of jobs': { kind: 'jobs', status: 'completed', write: WRITES.jobRemoval, count: 20, rest: { result: 'r'.repeat(60000) } },
        'nacks of ordered messages': { kind: 'ordered', status: 'failed', write: WRITES.cursor },
        'acks by hash': { kind: 'ordered', status: 'completed', write: WRITES.cursor, rest: { leaseId: undefined } },
    };
    for (const [name, { kind, status, write, rest, count = LARGE }] of Object.entries(largeAcks)) {
        it(`large ${name} hold up no renewal, progress report or small ack`, PATIENCE, async (t) => {
            const [job, ordered, ...flood] = await Promise.all([leased('jobs', 1), leased('ordered', 1), leased(kind, count), leased(kind, count)]);
            const lock = { op: 'acquire', name: unique(), owner: 'me', ttlSeconds: 600 };
            const { json: { results: [{ token }] } } = await c.queen.post('/api/v1/locks', { operations: [lock] });
            const serve = await slow(t, flood.map(({ queue }) => write(queue)));
            const acks = flood.map(({ batch }) => ackAll(batch, status, rest));
            await stalled(1);

            succeeded(await c.queen.extend(job.batch.leaseId));
            succeeded(await c.queen.extend(ordered.batch.leaseId));
            const renewed = await c.queen.post('/api/v1/locks', { operations: [{ ...lock, op: 'renew', token }] });
            assert.equal(renewed.json.results[0].renewed, true, renewed.text);
            const progress = await c.queen.post(`/api/v1/jobs/${job.queue}/j0/progress`, { leaseId: job.batch.leaseId, progress: 1 });
            assert.equal(progress.status, 200, progress.text);
            succeeded(await ackAll(job.batch, 'failed'));
            succeeded(await ackAll(ordered.batch, 'failed'));

            await serve();
            (await Promise.all(acks)).forEach(succeeded);
        });
    }

    it('a renewal passes more small acks than admission lets run', PATIENCE, async (t) => {
        const [other, { queue, batch }] = await Promise.all([leased('ordered', 1), leased('jobs', 700)]);
        const serve = await slow(t, [WRITES.jobRemoval(queue)]);
        const acks = batch.messages.map((/** @type {any} */ m) => c.queen.ack(ackOf(m, 'completed', { result: 1 })));
        await stalled(2);
        const renewal = c.queen.extend(other.batch.leaseId);
        await quiet(c.instance);
        await serve(2);
        succeeded(await renewal);
        await serve();
        (await Promise.all(acks)).forEach(succeeded);
    });

    it('small and large acks pass a flood of renewals', PATIENCE, async (t) => {
        const [small, large, ...flood] = await Promise.all([leased('jobs', 1), leased('jobs', LARGE), leased('ordered', 1), leased('ordered', 1)]);
        const serve = await slow(t, flood.map(({ queue }) => WRITES.cursor(queue)));
        const renew = () => flood.map(({ batch }) => c.queen.extend(batch.leaseId));
        const renewals = renew();
        await stalled(2);
        renewals.push(...Array.from({ length: 20 }, renew).flat());
        await quiet(c.instance);
        const acks = [small, large].map(({ batch }) => ackAll(batch, 'failed'));
        await quiet(c.instance);
        await sleep(1500); // the lines share the time, so the renewals must have used more than a slow statement before an ack does
        await serve(2);
        (await Promise.all(acks)).forEach(succeeded);
        await serve();
        (await Promise.all(renewals)).forEach(succeeded);
    });

    it('renewals of a locked queue hold up no other renewal', PATIENCE, async (t) => {
        const [other, locked] = await Promise.all([leased('ordered', 1), leased('ordered', 1)]);
        const release = await hold(c.instance, lockCursorsSql(locked.queue));
        t.after(release);
        // The hook reports what a renewal would wait for a lock, and so what each locked one costs those behind it.
        await c.instance.psql('create table public.patience (lock_timeout text)');
        const unhook = await beforeWrites(c.instance, [WRITES.cursor(other.queue)], "insert into public.patience values (current_setting('lock_timeout'))");
        t.after(unhook);
        const renewals = Array.from({ length: 20 }, () => c.queen.extend(locked.batch.leaseId));
        await quiet(c.instance);
        succeeded(await c.queen.extend(other.batch.leaseId));
        await release();
        (await Promise.all(renewals)).forEach(succeeded);
        succeeded(await c.queen.extend(other.batch.leaseId));
        assert.deepEqual((await c.instance.psql('table public.patience')).split('\n'), ['10ms', '250ms']);
    });

    it('a renewal that meets a brief lock does not line up behind those of a locked queue', PATIENCE, async (t) => {
        const [other, locked] = await Promise.all([leased('ordered', 1), leased('ordered', 1)]);
        const release = await hold(c.instance, lockCursorsSql(locked.queue));
        t.after(release);
        // The first try fails as it would on a lock. A try among the blocked renewals would wait for 250 ms.
        await c.instance.psql('create sequence public.tries; create table public.second_try (lock_timeout text)');
        t.after(await beforeWrites(c.instance, [WRITES.cursor(other.queue)], `if nextval('public.tries') = 1 then raise lock_not_available; end if;
            insert into public.second_try values (current_setting('lock_timeout'))`));
        const renewals = Array.from({ length: 4 }, () => c.queen.extend(locked.batch.leaseId));
        await quiet(c.instance);
        succeeded(await c.queen.extend(other.batch.leaseId));
        await release();
        (await Promise.all(renewals)).forEach(succeeded);
        assert.equal(await c.instance.psql('table public.second_try'), '10ms');
    });
});
