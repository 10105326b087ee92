// queenctl export and apply.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { blocked, hold } from '../../lib/hold.mjs';
import { spreadAsReleased, unsetJobHistory } from '../../lib/internals/released_jobs.mjs';
import { changeSchedules, changeSchedulesSql, storedSchedulePayload } from '../../lib/internals/schedules.mjs';
import { useQueen } from '../../lib/queen.mjs';
import { caller } from '../../lib/tenant_routes.mjs';
import { SECRET, bearer, sign } from '../../lib/tokens.mjs';
import { finish } from './program.mjs';

const YEARLY = { cron: '0 9 29 2 *', payload: 1 };

describe('a queue file', { concurrency: 6 }, () => {
    const c = useQueen({ workers: 1, env: { JWT_ENABLED: 'true', JWT_SECRET: SECRET, JWT_TENANT_CLAIM: 'tenant', QUEEN_ENCRYPTION_KEY: 'ab'.repeat(32) } });

    /** An admin of a new tenant, unless the claims say otherwise. */
    function user(claims = {}) {
        const all = { role: 'admin', sub: randomUUID(), tenant: randomUUID(), ...claims }, token = sign(all);
        /** @type {(args: string[], options?: object) => Promise<{ out: string, err: string }>} */
        const ctl = async (args, options) => finish(c, args, { env: { QUEENCTL_TOKEN: await token }, ...options });
        return {
            tenant: all.tenant,
            ctl,
            /** @param {object | string} queues a text is the whole file @param {string[]} flags */
            apply: (queues, flags = [], options = {}) =>
                ctl(['apply', '-', ...flags], { input: typeof queues === 'string' ? queues : JSON.stringify({ queues }), ...options }),
            /** @param {string[]} names */
            exported: async (...names) => JSON.parse((await ctl(['export', ...names])).out).queues,
            /** @param {string} target */
            get: async (target) => caller(c.queen, bearer(await token).headers).ok('GET', `/api/v1/${target}`),
        };
    }
    const DEFAULT_TENANT = { tenant: '00000000-0000-0000-0000-000000000001' };

    it('copies queues exactly, and matches in any layout and for any caller', async () => {
        const [source, copy] = [user(), user()], odd = 'é "q"/\u009b';
        await source.ctl(['configure', 'shop.mail', 'profile=jobs', 'rateLimit=9/m', 'maxDeliveries=0', 'task=']);
        await source.ctl(['schedule', 'set', odd, 'a/b', '--cron', '@yearly', '--timezone', 'Europe/Rome', '-p', 'p',
            '--headers', '{"a":"b"}', '--payload', '{"n": 12345678901234567890123, "s": "a b\\u0000"}']);
        const { out } = await source.ctl(['export']);
        assert.deepEqual(JSON.parse(out).queues['shop.mail'].options,
            { profile: 'jobs', rateLimit: { messages: 9, perSeconds: 60 }, maxDeliveries: 0, task: '' });
        assert.match(out, /^ {10}"payload": \{"n":12345678901234567890123,"s":"a b\\u0000"\}$/m);
        await copy.apply(out);
        assert.equal((await copy.ctl(['export', 'shop.mail', odd, odd])).out, out);
        assert.deepEqual((await copy.get('resources/queues/shop.mail')).options, (await source.get('resources/queues/shop.mail')).options);
        const before = await source.get('schedules');
        assert.equal((await user({ tenant: source.tenant }).apply(`\ufeff${out.replaceAll(/[\n]|(?<=\{)/g, '\r\n')}`)).out, '');
        assert.deepEqual(await source.get('schedules'), before);
        assert.equal((await source.ctl(['export', 'shop.mail', 'none'], { code: 5 })).out, '');
    });

    it('resets what is not listed as its dry run said, and keeps pauses and other queues', async () => {
        const u = user(), other = { options: { retryLimit: 7 }, schedules: { gone: YEARLY } };
        const options = { profile: 'jobs', maxConcurrency: 2, rateLimit: { messages: 1, perSeconds: 1 }, namespace: 'n' };
        const first = { a: { options, schedules: { gone: YEARLY, kept: YEARLY } }, other };
        await u.apply(first);
        for (const args of [['pause', 'a'], ['pause', 'a', '-g', 'g', '--yes'], ['schedule', 'pause', 'a', 'kept']]) await u.ctl(args, { warns: true });
        const second = { a: { options: { leaseTime: 9 }, schedules: { kept: { everySeconds: 5, payload: null } } }, b: { options: {}, schedules: { s: YEARLY } } };
        const dry = await u.apply(second, ['--dry-run'], { warns: true });
        assert.match((await u.apply(JSON.stringify({ queues: second, dryRun: true }), [], { warns: true })).err, /Would make/);
        assert.deepEqual(await u.exported(), first);
        for (const line of [/^- a: maxConcurrency 2$/m, /^~ a: leaseTime 300 -> 9$/m, /^- a: schedule gone /m, /^~ a: schedule kept .*cron.* -> .*everySeconds/m, /^\+ b$/m]) assert.match(dry.out, line);
        assert.match(dry.err, /a: completedRetentionSeconds 604800 is no longer in effect/);
        assert.equal((await u.apply(second, [], { warns: true })).out, dry.out);
        assert.deepEqual(await u.exported(), { ...second, other });
        assert.deepEqual([(await u.get('resources/queues/a')).options.paused, (await u.get('schedules/a/kept')).paused], [true, true]);
        assert.match((await u.ctl(['resume', 'a', '--json'], { warns: true })).out, /"pausedGroups":\["g"\]/);
        assert.equal(c.instance.log('worker').split('\n').filter((line) => line.includes(u.tenant) && line.includes('schedule.delete')).length, 1);
    });

    it('names the place of a fault and changes nothing', async () => {
        const u = user(), good = JSON.stringify(YEARLY);
        for (const [fault, message] of Object.entries({
            '{"options":{"lease_time":1}}': /queue "z": options: "lease_time" is unknown; did you mean leaseTime/,
            '{"options":{"leaseTime":"5M"}}': /queue "z": options: leaseTime must be a number.*seconds/,
            '{"options":{"retryLimit":-1}}': /queue "z": options: retryLimit must be from 0/,
            '{"options":{"ttl":1,"ttl":2}}': /queue "z": options: ttl is given twice/,
            '{"options":{"paused":false}}': /queue "z": options: paused/,
            '{"options":{"task":"\\u0000"}}': /queue "z": options: /,
            '{"leaseTime":1}': /queue "z": "leaseTime" is no field/,
            '{"schedules":[1]}': /queue "z": schedules must be an object/,
            '{"schedules":{"s":{"cron":"61 * * * *","payload":1}}}': /queue "z": schedule "s": cron: minute/,
            '{"schedules":{"s":{"cron":"@daily","tz":"UTC","payload":1}}}': /schedule "s": "tz" is no field/,
            '{"schedules":{"s":{"cron":"@daily","headers":{"a b":1},"payload":1}}}': /schedule "s": header "a b"/,
            [`{"schedules":{"s":${good},"s":${good}}}`]: /queue "z": schedule "s" is given twice/,
            '{},"a":{}': /queue "a" is given twice/,
            '{},': /line 2 column/,
            [`{}${',"q":{}'.repeat(999)}`]: /1001 queues, the limit is 1000/,
        })) {
            assert.match((await u.apply(`{"queues":{"a":{"schedules":{"s":${good}}},\n"z":${fault}}}`, [], { code: 1 })).err, message);
        }
        assert.deepEqual(await u.exported(), {});
    });

    it('obeys roles, the queues claim and protection, for the whole file', async () => {
        const admin = user(), { tenant } = admin, writer = user({ tenant, role: 'read-write' }), reader = user({ tenant, role: 'read-only' });
        const z = { options: { protected: true }, schedules: {} }, changed = { a: {}, z: { options: { protected: true, leaseTime: 5 } } };
        await writer.apply({ z });
        await writer.apply({ z: { options: { protected: true, leaseTime: 300 } } });
        assert.match((await admin.apply(changed, [], { code: 1 })).err, /"z" is protected.*leaseTime[^]*--override/);
        await writer.apply(changed, ['--override'], { code: 4 });
        await reader.apply({ a: {} }, [], { code: 4 });
        await user({ tenant, queues: ['a'] }).apply({ a: {}, b: {} }, [], { code: 4 });
        assert.deepEqual(await reader.exported(), { z });
        await admin.apply(changed, ['--override']);
        assert.equal((await reader.exported('z')).z.options.leaseTime, 5);
    });

    it('exports long names, headers and payloads whole', async () => {
        const u = user(), name = '"'.repeat(400);
        const file = { [name]: { options: {}, schedules: { [name]: { ...YEARLY, headers: { h: 'h'.repeat(2000) }, payload: 'p'.repeat(100000) } } } };
        await u.apply(file);
        assert.deepEqual(await u.exported(), file);
    });

    it('warns of each overlap that has no effect, and applies its own export of them', async () => {
        const u = user(), skips = { ...YEARLY, overlap: 'skip' };
        /** @param {object} queues @param {string[]} [flags] */
        const warned = async (queues, flags) => (await u.apply(queues, flags, { warns: true })).err.match(/\w+: schedule "\w+"(?=: overlap has no effect)/g);
        assert.deepEqual(await warned({ plain: { schedules: { skips, allows: YEARLY } } }, ['--dry-run']), ['plain: schedule "skips"']);
        await warned({ jobs: { options: { profile: 'jobs' }, schedules: { skips, ordered: { ...skips, partition: 'p' } } } });
        assert.deepEqual(await warned(await u.exported()), ['jobs: schedule "ordered"']);
    });

    it('takes the defaults of the client libraries literally', async () => {
        const u = user();
        await u.apply({ q: { options: { profile: 'jobs', leaseTime: 300, retryLimit: 3, priority: 0, delayedProcessing: 0, windowBuffer: 0,
            maxSize: 0, retentionSeconds: 0, completedRetentionSeconds: 0, encryptionEnabled: false } } });
        assert.deepEqual((await u.exported()).q.options, { profile: 'jobs', completedRetentionSeconds: 0 });
    });

    it('encrypts schedules in the call that turns encryption on, and they fire', async () => {
        const u = user(DEFAULT_TENANT), schedules = { s: { everySeconds: 1, payload: 'classified' } };
        const file = { secret: { options: { encryptionEnabled: true }, schedules } };
        await u.apply({ secret: { schedules } });
        await u.apply(file);
        assert.ok(!(await storedSchedulePayload(c.instance, 'secret')).includes('classified'));
        assert.equal((await u.apply(file, ['--dry-run'])).out, '');
        assert.deepEqual(await u.exported('secret'), file);
        assert.equal((await u.get('pop/queue/secret?wait=true')).messages[0].data, 'classified');
    });

    it('sets, exports and resets an option whose default is true', async () => {
        const u = user(), file = { strict: { options: { postponeByPush: false }, schedules: {} } };
        await u.apply(file);
        assert.deepEqual(await u.exported('strict'), file);
        assert.equal((await u.apply(file, ['--dry-run'])).out, '');
        await u.apply({ strict: { options: { postponeByPush: true } } });
        assert.equal((await u.get('resources/queues/strict')).options.postponeByPush ?? true, true);
    });

    it('keeps the older profile of a released job queue while the file lists it', async () => {
        const u = user(DEFAULT_TENANT), file = { old: { options: { profile: 'jobs' }, schedules: {} } };
        await u.apply(file);
        await unsetJobHistory(c.instance, 'old');
        assert.deepEqual((await u.exported('old')).old.options, { profile: 'jobs', jobHistory: false });
        await spreadAsReleased(c.instance, 'old');
        const { options } = (await u.exported('old')).old;
        assert.equal((await u.apply({ old: { options: { ...options, retryLimit: 4 } } }, ['--dry-run'])).out, '~ old: retryLimit 3 -> 4\n');
        await u.apply(file);
        assert.deepEqual(await u.exported('old'), file);
    });

    it('leaves one whole file in effect when several are applied at once', async () => {
        const u = user();
        const queues = [0, 1, 2, 3].map((n) => ({ options: { leaseTime: n + 1 }, schedules: { [n]: YEARLY, same: { ...YEARLY, payload: n } } }));
        await Promise.all(queues.map((q, n) => u.apply(n % 2 ? { a: q, b: q } : { b: q, a: q })));
        const found = await u.exported(), last = queues[found.a.options.leaseTime - 1];
        assert.deepEqual(found, { a: last, b: last });
    });
});

describe('a queue file under QUEEN_DEFAULT_PROFILE=jobs', () => {
    const c = useQueen({ workers: 1, env: { QUEEN_DEFAULT_PROFILE: 'jobs' } });

    it('starts again if the first tick that it chose is over before it writes', async (t) => {
        /** @param {string} cron */
        const apply = (cron) => c.queen.post('/api/v1/apply', { queues: { late: { schedules: { a: YEARLY, b: { cron, payload: 1 } } } } });
        await apply(YEARLY.cron);
        const release = await hold(c.instance, changeSchedulesSql('late', { partition: 'held' }, 'a'));
        t.after(release);
        const answer = apply('@yearly');
        await blocked(c.instance, 1);
        await changeSchedules(c.instance, 'late', { lastTickAt: '2200-06-01Z' }, 'b');
        await release();
        assert.equal((await answer).json.changes.length, 1);
        assert.match((await c.queen.get('/api/v1/schedules/late/b')).json.next[0], /^2201-01-01/);
    });

    it('gives that profile to a queue that lists none, and exports each profile', async () => {
        const input = JSON.stringify({ queues: { a: {}, b: { options: { profile: 'none' } } } });
        await finish(c, ['apply', '-'], { input });
        assert.equal((await finish(c, ['apply', '-', '--dry-run'], { input })).out, '');
        const { a, b } = JSON.parse((await finish(c, ['export'])).out).queues;
        assert.deepEqual([a.options, b.options], [{ profile: 'jobs' }, { profile: 'none' }]);
    });
});
