// A definition is merged with the last one and with an operator's changes. A first use only creates the queue.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { assertError, useQueen } from '../../lib/queen.mjs';
import { bearer, SECRET, sign } from '../../lib/tokens.mjs';

const c = useQueen({ workers: 2, defaultPause: true, env: {
    JWT_ENABLED: 'true', JWT_ALGORITHM: 'HS256', JWT_SECRET: SECRET, JWT_TENANT_CLAIM: 'tenant', QUEEN_ENCRYPTION_KEY: 'ab'.repeat(32),
} });
const hourly = (payload) => ({ everySeconds: 3600, payload });
const texts = ({ warnings }) => warnings.map(({ text }) => text).join('\n');

/* A caller that is confined to the queue mail, by default of a new tenant. */
async function caller(role = 'read-write', tenant = randomUUID()) {
    const { headers } = bearer(await sign({ role, tenant, sub: randomUUID(), queues: ['mail*'] }));
    const send = (method, path, body) => c.queen.request(method, `/api/v1/${path}`, { headers, body: JSON.stringify(body) });
    const ok = async (...request) => {
        const answer = await send(...request);
        assert.ok(answer.status < 300, answer.text);
        return answer.json;
    };
    return {
        send,
        ok,
        as: (other) => caller(other, tenant),
        define: (options, schedules) => ok('POST', 'definitions', { queues: { mail: { options, schedules } } }),
        create: (options) => ok('POST', 'definitions/create', { queues: { mail: { options } } }),
        configure: (options) => ok('POST', 'configure', { queue: 'mail', options }),
        payloads: async () => Object.fromEntries(Object.entries((await ok('GET', 'export')).queues.mail.schedules ?? {}).map(([key, s]) => [key, s.payload])),
        async has(expected) {
            const { options } = await ok('GET', 'resources/queues/mail');
            assert.deepEqual(Object.fromEntries(Object.keys(expected).map((name) => [name, options[name]])), expected);
        },
    };
}

describe('definitions', { concurrency: true }, () => {
    it('sets, changes and undoes options, but keeps those of an operator', async () => {
        const u = await caller(), rateLimit = { messages: 5, perSeconds: 1 };
        assert.equal(texts(await u.define({ retryLimit: 5, retryBackoff: 2, maxConcurrency: 4, rateLimit, retryDelay: 10 })), '');
        await u.configure({ retryLimit: 9, maxConcurrency: null, leaseTime: 7, dedupWindowSeconds: 8, paused: true });
        const next = { retryLimit: 6, maxConcurrency: 4, leaseTime: 20, retryDelay: 30, maxDeliveries: 5 };
        for (let start = 0; start < 2; start++) {
            assert.match(texts(await u.define(next)), /^leaseTime stays 7.*\nmaxConcurrency stays 0.*\nretryLimit stays 9.*configure retryLimit=6$/);
            await u.has({ leaseScope: 'message', postponeByPush: false, retryLimit: 9, maxConcurrency: undefined, leaseTime: 7, dedupWindowSeconds: 8,
                paused: true, retryDelay: 30, maxDeliveries: 5, retryBackoff: 10, rateLimit: undefined });
        }
        await u.configure({ retryLimit: 6, maxConcurrency: 4, paused: false });
        assert.match(texts(await u.define({ retryLimit: 1 })), /^leaseTime stays 7.*leaseTime=null$/);
        await u.has({ retryLimit: 1, maxConcurrency: undefined, leaseTime: 7, paused: false });
        assert.deepEqual(await u.define({ retryLimit: 1 }), { dryRun: false, changes: [], warnings: [] });
    });

    for (const encryptionEnabled of [false, true]) {
        it(`merges ${encryptionEnabled ? 'encrypted' : 'plain'} schedules`, async () => {
            const u = await caller(), other = await u.as('read-write'), all = (keys, payload) => Object.fromEntries(keys.map((key) => [key, hourly(payload)]));
            await u.configure({ profile: 'jobs', encryptionEnabled });
            await u.define({}, all(['same', 'changed', 'dropped', 'edited', 'paused', 'pausedDropped'], 1));
            const same = await u.ok('GET', 'schedules/mail/same');
            for (const key of ['edited', 'own', 'taken']) await u.ok('PUT', `schedules/mail/${key}`, hourly('operator'));
            for (const key of ['paused', 'pausedDropped']) await u.ok('POST', `schedules/mail/${key}/pause`, {});
            const next = { same: hourly(1), ...all(['changed', 'edited', 'paused', 'taken'], 2) };
            for (let start = 0; start < 2; start++) {
                assert.match(texts(await other.define({}, next)), /^schedule "edited" stays.*delete it\n.*"pausedDropped".*\n.*"taken" stays.*$/);
                assert.deepEqual(await u.payloads(), { same: 1, changed: 2, paused: 2, pausedDropped: 1, edited: 'operator', own: 'operator', taken: 'operator' });
            }
            assert.deepEqual(await u.ok('GET', 'schedules/mail/same'), same);
            assert.equal((await u.ok('GET', 'schedules/mail/paused')).paused, true);

            await u.ok('DELETE', 'schedules/mail/edited');
            await u.ok('PUT', 'schedules/mail/taken', hourly(2));
            for (const key of ['paused', 'pausedDropped']) await u.ok('POST', `schedules/mail/${key}/resume`, {});
            assert.equal(texts(await u.define({}, next)), '');
            assert.equal((await u.payloads()).edited, 2);
            await u.define({});
            assert.deepEqual(await u.payloads(), { own: 'operator' });
        });
    }

    it('applies what a first definition names, also after the queue was deleted', async () => {
        const u = await caller();
        await u.configure({ retryLimit: 9, retryDelay: 9 });
        await u.ok('PUT', 'schedules/mail/tick', hourly(0));
        await u.define({ retryLimit: 5, retryBackoff: 1 }, { tick: hourly(1) });
        await u.has({ leaseScope: 'message', retryLimit: 5, retryDelay: 9, retryBackoff: 1 });
        assert.deepEqual(await u.payloads(), { tick: 1 });

        await (await u.as('admin')).ok('DELETE', 'resources/queues/mail');
        await u.ok('POST', 'push', { items: [{ queue: 'mail', payload: 1 }] });
        assert.match(texts(await u.create({})), /not a job queue/);
        await u.define({ retryLimit: 5 }, { tick: hourly(1) });
        assert.deepEqual(await u.payloads(), { tick: 1 });
        assert.equal(texts(await u.define({ retryLimit: 5, leaseTime: 9 })), '');
        await u.has({ leaseScope: 'message', retryLimit: 5, leaseTime: 9 });
    });

    it('changes a protected queue only once its protection has ended', async () => {
        const u = await caller();
        await u.define({ retryLimit: 5 });
        await u.configure({ protected: true });
        assert.match(texts(await u.define({ retryLimit: 6 })), /is protected/);
        await u.has({ retryLimit: 5 });
        await (await u.as('admin')).configure({ protected: false, override: true });
        await u.define({ retryLimit: 6 });
        await u.has({ retryLimit: 6 });
    });

    it('leaves one whole definition when workers of two releases start at once', async () => {
        const u = await caller();
        const answers = await Promise.all(Array.from({ length: 18 }, (_, i) => (i % 3 === 0 ? u.create({ retryLimit: 7, encryptionEnabled: true })
            : u.define({ retryLimit: i % 3, encryptionEnabled: true }, { both: hourly(i % 3), [i % 3]: hourly(0) }))));
        assert.equal(answers.map(texts).join(''), '');
        const { both, ...rest } = await u.payloads();
        assert.deepEqual(rest, { [both]: 0 });
        await u.has({ retryLimit: both });
        assert.doesNotMatch(c.instance.log('postgres'), /deadlock/);
    });

    it('stores nothing of a request with a fault', async () => {
        const u = await caller();
        for (const [queues, status, error] of [
            [{ mail2: { options: { retryLimt: 1 } } }, 400, /"retryLimt" is unknown/],
            [{ mail2: { options: { sqs: { nothing: 1 } } } }, 400, /sqs/],
            [{ mail2: { schedules: { tick: { cron: 'never', payload: 1 } } } }, 400, /schedule "tick"/],
            [{ vault: {} }, 403, /vault/],
        ]) {
            for (const path of ['definitions', 'definitions/create']) assertError(await u.send('POST', path, { queues: { mail: {}, ...queues } }), status, error);
        }
        assertError(await u.send('POST', 'definitions', { queues: { mail: {} }, dryRun: true }), 400, /dry/i);
        assertError(await u.send('POST', 'definitions?dryRun=true', { queues: { mail: {} } }), 400, /dry/i);
        assertError(await u.send('POST', 'definitions/create', { queues: { mail: { schedules: { tick: hourly(1) } } } }), 400, /schedules belong/);
        assert.equal((await u.send('GET', 'resources/queues/mail')).status, 404);
    });

    it('creates a queue at its first use, and never changes it', async () => {
        const u = await caller();
        await u.create({ retryLimit: 5, retryDelay: 5 });
        await u.has({ leaseScope: 'message', retryLimit: 5 });
        await u.define({ retryLimit: 6 });
        await u.create({ retryLimit: 5, retryDelay: 5 });
        await u.has({ retryLimit: 6, retryDelay: 1000 });
    });

    it('lets a token that can only push create a job queue, but not configure it', async () => {
        const u = await caller(), producer = await u.as('write-only'), options = { retryLimit: 5, encryptionEnabled: true };
        assert.equal((await producer.send('POST', 'definitions', { queues: { mail: {} } })).status, 403);
        assert.match(texts(await producer.create(options)), /cannot set retryLimit,/);
        await u.has({ leaseScope: 'message', retryLimit: 3, encryptionEnabled: true });
        await producer.ok('POST', 'push', { items: [{ queue: 'mail', payload: 7 }] });
        await u.define(options);
        await u.has(options);
        assert.deepEqual((await u.ok('GET', 'jobs/mail?state=ready')).jobs.map(({ data }) => data), [7]);
    });
});
