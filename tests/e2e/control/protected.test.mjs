// Warnings when a configure call weakens a queue, and the option `protected`.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { blocked, hold } from '../../lib/hold.mjs';
import { lockQueueSql } from '../../lib/internals/log_locks.mjs';
import { protectQueue } from '../../lib/internals/stored_queue.mjs';
import { assertError, unique, until, useQueen } from '../../lib/queen.mjs';
import { bearer, SECRET, sign } from '../../lib/tokens.mjs';

// What create() of the JavaScript, Python and PHP clients sends unasked.
const BARE = {
    leaseTime: 300, retryLimit: 3, priority: 0, delayedProcessing: 0, windowBuffer: 0, maxSize: 0,
    retentionSeconds: 0, completedRetentionSeconds: 0, encryptionEnabled: false,
};
const RETAINED = { retentionEnabled: true, retentionSeconds: 900 };
const GUARDED = { ...RETAINED, completedRetentionSeconds: 60, maxSize: 50, encryptionEnabled: true };
const admin = bearer(await sign({ role: 'admin', sub: 'ops' }));
const service = bearer(await sign({ role: 'read-write', sub: 'shop' }));

const c = useQueen({ workers: 1, env: { JWT_ENABLED: 'true', JWT_SECRET: SECRET } });

async function configure(who, queue, options, rest) {
    const answer = await c.queen.post('/api/v1/configure', { queue, namespace: null, task: null, options, ...rest }, who);
    assert.equal(answer.status, 200, answer.text);
    const all = answer.rawHeaders.filter((_, i) => /^queen-warning$/i.test(answer.rawHeaders[i - 1] ?? ''));
    return { ...answer.json, warnings: all.filter((text) => text.startsWith('queue "')).map((text) => text.replace(`"${queue}"`, 'Q')), all };
}

async function made(options) {
    const queue = unique();
    await configure(service, queue, options);
    return queue;
}

const stored = async (queue) => (await c.queen.get(`/api/v1/resources/queues/${queue}`, admin)).json.options;
const audited = (queue) => c.instance.log('worker').split('\n').filter((line) => line.includes('queue.configure') && line.includes(queue));

describe('a call that weakens a queue', { concurrency: true }, () => {
    it('a bare create() is warned about and logged, once', async () => {
        const queue = await made(GUARDED);
        const weakened = ['retentionSeconds 900 is no longer in effect',
            'completedRetentionSeconds 60 is no longer in effect', 'maxSize 50 is no longer in effect'];
        assert.deepEqual((await configure(service, queue, BARE)).warnings, weakened.map((text) => `queue Q: ${text}`));
        assert.deepEqual((await configure(service, queue, BARE)).warnings, []);
        const [, line, ...more] = audited(queue);
        assert.deepEqual(more, []);
        for (const field of ['count="3"', 'subject="shop"', 'address="127.0.0.1"', `weakened="${weakened.join('; ')}"`,
            'changes="retentionSeconds,completedRetentionSeconds,maxSize"']) assert.ok(line.includes(field), `${field} in ${line}`);
    });

    for (const [before, change, warning, rest] of [
        [{ encryptionEnabled: true }, { encryptionEnabled: false }, 'encryptionEnabled was turned off'],
        [RETAINED, { retentionEnabled: false }, 'retentionSeconds 900 is no longer in effect'],
        [RETAINED, {}, 'retentionSeconds 900 is no longer in effect', { mode: 'replace' }],
        [RETAINED, { retentionSeconds: 5 }, 'retentionSeconds was lowered from 900 to 5'],
        [RETAINED, { retentionSeconds: '901' }, 'retentionSeconds was raised from 900 to 901'],
        [{ maxWaitTimeSeconds: 9 }, { maxWaitTimeSeconds: null }, 'maxWaitTimeSeconds 9 is no longer in effect'],
        [{ maxSize: 5 }, { maxSize: null }, 'maxSize 5 is no longer in effect'],
        [{ maxSize: 5 }, { maxSize: 6 }, 'maxSize was raised from 5 to 6'],
        [{ maxSize: 5 }, { maxSize: 4 }],
        [{ retentionSeconds: 7 }, BARE],
        [{}, GUARDED],
    ]) {
        it(`${JSON.stringify(before)}, then ${JSON.stringify({ ...change, ...rest })}: ${warning ?? 'no warning'}`, async () => {
            assert.deepEqual((await configure(service, await made(before), change, rest)).warnings, warning ? [`queue Q: ${warning}`] : []);
        });
    }

    it('is logged beyond the rate limit of warnings', async () => {
        const queue = await made(RETAINED);
        for (let n = 1; n <= 15; n++) await configure(service, queue, { retentionSeconds: n });
        assert.equal(audited(queue).filter((line) => line.includes('weakened=')).length, 15);
    });
});

describe('a protected queue', () => {
    const PROTECTED = { ...RETAINED, protected: true };

    it('answers any other call with its options and a warning', async () => {
        const queue = await made(PROTECTED);
        const before = await stored(queue);
        for (const [who, options, rest, reason] of [
            [service, BARE, {}, /an admin must send "override":true; the call differs in retentionSeconds$/],
            [admin, BARE, {}, /an admin must send/],
            [admin, BARE, { override: false }, /an admin must send/],
            [admin, {}, { mode: 'replace' }, /protected$/],
            [service, { protected: false }, { override: true }, /override needs the admin role/],
            [service, { protected: null, override: true }, {}, /override needs the admin role/],
            [service, undefined, { leaseTime: 1 }, /leaseTime$/],
            [service, {}, { namespace: 'other' }, /namespace$/],
        ]) {
            const answer = await configure(who, queue, options, rest);
            assert.equal(answer.all.length, 1);
            assert.match(answer.warnings[0], /^queue Q is protected and was not changed: /);
            assert.match(answer.warnings[0], reason);
            assert.deepEqual({ ...answer.options, namespace: answer.namespace, task: answer.task }, before);
        }
        assert.deepEqual(await stored(queue), before);
        assert.equal(audited(queue).length, 1);
    });

    it('does not warn about a call that would change nothing', async () => {
        const queue = await made({ protected: 'true' });
        for (const options of [BARE, {}, { protected: true }]) assert.deepEqual((await configure(service, queue, options)).all, []);
        assertError(await c.queen.post('/api/v1/configure', { queue, options: { protected: 'maybe' } }, admin), 400, /protected must be a boolean/);
    });

    it("is changed by an admin's override, beside or among the options", async () => {
        const queue = await made(PROTECTED);
        for (const [leaseTime, options, rest] of [[1, { leaseTime: 1 }, { override: true }], [2, { leaseTime: 2, override: true }], [3, undefined, { leaseTime: 3, override: true }]]) {
            assert.deepEqual((await configure(admin, queue, options, rest)).all, []);
            assert.deepEqual([(await stored(queue)).leaseTime, (await stored(queue)).protected], [leaseTime, true]);
        }
        assert.deepEqual((await configure(admin, queue, { protected: false }, { override: true })).warnings, ['queue Q: protected was turned off']);
        assert.equal((await configure(service, queue, { leaseTime: 4 })).options.leaseTime, 4);
    });

    it('holds against a call that was already waiting when the protection came', async () => {
        const queue = await made(RETAINED);
        const release = await hold(c.instance, lockQueueSql(queue));
        const protecting = protectQueue(c.instance, queue);
        await until(async () => await c.instance.psql("select count(*) from pg_stat_activity where wait_event_type = 'Lock'") === '1', 'the protection waits');
        const creating = configure(service, queue, BARE);
        await blocked(c.instance, 1).finally(release);
        await protecting;
        assert.match((await creating).warnings[0], /is protected/);
        assert.equal((await stored(queue)).retentionSeconds, 900);
    });
});
