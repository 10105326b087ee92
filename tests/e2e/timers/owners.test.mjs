// A write-only caller replaces only its own timers, and nothing else that is stored.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { blocked, hold } from '../../lib/hold.mjs';
import { forgetTimerOwners, lockTimersSql } from '../../lib/internals/timers.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';
import { caller } from '../../lib/tenant_routes.mjs';
import { SECRET, bearer, sign } from '../../lib/tokens.mjs';

describe('the timers that a write-only token may replace', () => {
    const c = useQueen({ workers: 2, env: { JWT_ENABLED: 'true', JWT_SECRET: SECRET } });

    async function service(role, sub) {
        const { send, ok } = caller(c.queen, bearer(await sign({ role, sub })).headers);
        const set = (...operations) => send('POST', '/api/v1/timers', { operations });
        const push = async (item) => (await ok('POST', '/api/v1/push', { items: [item] }))[0];
        return { send, ok, set, push };
    }
    const writer = (sub) => service('write-only', sub);
    const timer = (queue, timerKey, data = 'new', op = 'schedule') => ({ op, queue, timerKey, data, delaySeconds: 600 });
    const delayed = (queue, transactionId, payload = 'old') => ({ queue, transactionId, payload, delaySeconds: 600 });
    const statuses = (answer) => answer.json.results?.map((result) => result.status) ?? answer.text;
    const stored = async (queue, key) => (await service('admin')).ok('GET', `/api/v1/timers/${queue}/${key}`);

    function assertRefused(answer, detail = /another key.*read-write/) {
        assert.deepEqual([answer.status, answer.json.reason], [403, 'timers_not_owner'], answer.text);
        assert.match(answer.json.detail, detail);
    }

    /* Each stores a timer with the key `k` for the caller. */
    const WAYS = {
        'a timer': (who, queue) => who.set(timer(queue, 'k', 'old')),
        'a delayed push': (who, queue) => who.push(delayed(queue, 'k')),
        'a timer of a transaction': (who, queue) => who.ok('POST', '/api/v1/transaction', { operations: [], timers: [timer(queue, 'k', 'old')] }),
        'a timer of an earlier release': async (who, queue) => {
            await who.set(timer(queue, 'k', 'old'));
            await forgetTimerOwners(c.instance, queue);
        },
        'a job of a flow': async (who, queue) => {
            await who.ok('POST', '/api/v1/configure', { queue, options: { profile: 'jobs' } });
            await who.push({ ...delayed(queue, 'k'), flow: { key: queue, concurrency: 1 } });
        },
    };
    for (const [what, store] of Object.entries(WAYS)) {
        it(`${what} belongs to the sub that stored it`, async () => {
            const queue = unique();
            await store(await service('read-write', 'mail'), queue);
            const before = await stored(queue, 'k');
            assert.equal(before.found, true);
            for (const op of ['schedule', 'reschedule']) assertRefused(await (await writer('shop')).set(timer(queue, 'k', 'new', op)));
            assertRefused(await (await writer()).set(timer(queue, 'k')), /no sub/);
            assert.deepEqual(await stored(queue, 'k'), before);
            assert.deepEqual(statuses(await (await writer('mail')).set(timer(queue, 'k'))), ['rescheduled']);
        });
    }

    it('a token without a sub sets new timers, which no write-only token owns', async () => {
        const queue = unique(), nameless = await writer();
        assert.deepEqual(statuses(await nameless.set(timer(queue, 'k'))), ['scheduled']);
        assertRefused(await nameless.set(timer(queue, 'k')), /no sub.*--sub/);
        assertRefused(await (await writer('shop')).set(timer(queue, 'k')));
    });

    it('a push from SQL has no owner', async () => {
        const queue = unique();
        await c.instance.psql(`select queen.push('${queue}', 'Default', '"old"'::json, transaction_id => 'k', deliver_at => now() + interval '1 hour')`);
        assertRefused(await (await writer('shop')).set(timer(queue, 'k')));
        assert.equal(atob((await stored(queue, 'k')).payload), '"old"');
    });

    it('a read-write token replaces any timer, which then is its own', async () => {
        const shop = await writer('shop'), mail = await service('read-write', 'mail');
        for (const way of ['a timer', 'a timer of a transaction']) {
            const queue = unique();
            await shop.set(timer(queue, 'k'));
            await WAYS[way](mail, queue);
            assertRefused(await shop.set(timer(queue, 'k')));
        }
    });

    it('a refused batch names the operation, and changes nothing', async () => {
        const queue = unique(), shop = await writer('shop');
        await shop.set(timer(queue, 'a', 'old'));
        await shop.push(delayed(queue, 'b'));
        await (await writer('mail')).push(delayed(queue, 'z'));
        const own = ['a', 'b', 'c'].map((key) => timer(queue, key));
        const all = () => Promise.all([...'abcz'].map((key) => stored(queue, key))), before = await all();
        assertRefused(await shop.set(own[0], timer(queue, 'z'), own[1], own[2]), /^operation 1:/);
        assert.deepEqual(await all(), before);
        assert.deepEqual(statuses(await shop.set(...own)), ['rescheduled', 'rescheduled', 'scheduled']);
    });

    it('of services that race for a key, one gets it', async () => {
        const queue = unique(), services = await Promise.all([...'abcdefgh'].map(writer));
        const answers = await Promise.all(services.map((who) => who.set(timer(queue, 'k'))));
        assert.deepEqual(answers.map((answer) => answer.status).sort(), [200, ...Array(7).fill(403)]);
    });

    it('the calls of one service may race for its delayed push', async () => {
        const queue = unique(), shop = await writer('shop');
        await shop.push(delayed(queue, 'k'));
        const answers = await Promise.all(Array.from({ length: 12 }, () => shop.set(timer(queue, 'k'))));
        assert.deepEqual(answers.flatMap(statuses), Array(12).fill('rescheduled'));
    });

    it('a timer that changes hands while the call waits for it stays', async () => {
        const queue = unique(), shop = await writer('shop');
        await shop.set(timer(queue, 'k', 'old'));
        const release = await hold(c.instance, lockTimersSql(queue));
        const taken = (await service('read-write', 'mail')).set(timer(queue, 'k'));
        await blocked(c.instance, 1);
        const late = shop.set(timer(queue, 'k'));
        await quiet(c.instance);
        await release();
        await Promise.all([taken, late]);
        assert.equal((await stored(queue, 'k')).producerSub, 'mail');
    });

    it('the retry of its own job belongs to the group', async () => {
        const queue = unique(), shop = await writer('shop'), worker = await service('read-write', 'worker');
        await worker.ok('POST', '/api/v1/configure', { queue, options: { profile: 'jobs', retryDelay: 600_000 } });
        await shop.push({ queue, payload: 'old' });
        const [job] = (await worker.ok('GET', `/api/v1/pop/queue/${queue}?wait=true`)).messages;
        const { transactionId, partitionId, leaseId } = job;
        await worker.ok('POST', '/api/v1/ack', { transactionId, partitionId, leaseId, status: 'failed' });
        const { timerKey } = await until(async () => (await worker.ok('GET', `/api/v1/timers/${queue}`)).rows[0], 'the retry waits');
        assertRefused(await shop.set(timer(queue, timerKey)));
        assert.deepEqual(statuses(await worker.set(timer(queue, timerKey))), ['rescheduled']);
    });

    it('a push with the id or the unique key of a waiting job leaves it as it is', async () => {
        const queue = unique(), mail = await service('read-write', 'mail'), shop = await writer('shop');
        await mail.ok('POST', '/api/v1/configure', { queue, options: { profile: 'jobs' } });
        await mail.push({ ...delayed(queue, 'pushed'), uniqueKey: 'u' });
        await mail.set(timer(queue, 'set', 'old'));
        const both = () => Promise.all([stored(queue, 'pushed'), stored(queue, 'set')]), before = await both();
        for (const delaySeconds of [0, 60, 6000]) {
            for (const name of [{ transactionId: 'pushed' }, { transactionId: 'set' }, { uniqueKey: 'u' }]) {
                await shop.send('POST', '/api/v1/push', { items: [{ queue, payload: 'new', delaySeconds, ...name }] });
            }
        }
        assert.deepEqual(await both(), before);
    });
});
