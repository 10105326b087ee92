// Storing paused, maxConcurrency and rateLimit, mode "create", and the table of options that the broker serves.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { optionsOfHost } from '../../lib/internals/option_rules.mjs';
import { assertError, unique, useQueen } from '../../lib/queen.mjs';

const LIMITS = { paused: true, maxConcurrency: 2, rateLimit: { messages: 100, perSeconds: 60 } };
// What create() of the JavaScript, Python and PHP clients sends unasked.
const BARE = {
    leaseTime: 300, retryLimit: 3, priority: 0, delayedProcessing: 0, windowBuffer: 0, maxSize: 0,
    retentionSeconds: 0, completedRetentionSeconds: 0, encryptionEnabled: false,
};

const c = useQueen();
const configure = (queue, options, rest) => c.queen.post('/api/v1/configure', { queue, options, ...rest });
const stored = async (queue) => (await c.queen.get(`/api/v1/resources/queues/${queue}`)).json.options;
const listed = async (queue) => (await c.queen.get(`/api/v1/resources/queues?search=${queue}`)).json.queues[0];
const limitsOf = (object) => Object.fromEntries(Object.entries(object).filter(([name]) => name in LIMITS));

async function limited(more) {
    const queue = unique();
    const answer = await configure(queue, { ...LIMITS, ...more });
    assert.equal(answer.headers['queen-warning'], undefined);
    assert.deepEqual(limitsOf(answer.json.options), LIMITS);
    return queue;
}

describe('paused, maxConcurrency and rateLimit', { concurrency: true }, () => {
    it('are shown by the queue and the listing, only when set', async () => {
        const queue = await limited();
        assert.deepEqual(limitsOf(await stored(queue)), LIMITS);
        assert.deepEqual(limitsOf(await listed(queue)), LIMITS);
        await configure(queue, { paused: null, maxConcurrency: null, rateLimit: null });
        assert.deepEqual([limitsOf(await stored(queue)), limitsOf(await listed(queue))], [{}, {}]);
    });

    it('are turned off by false and 0', async () => {
        const queue = await limited();
        await configure(queue, { paused: false, maxConcurrency: 0, rateLimit: false });
        assert.deepEqual(limitsOf(await stored(queue)), { paused: false, maxConcurrency: 0 });
        assert.deepEqual(limitsOf(await listed(queue)), {});
    });

    it('change only when a call names them', async () => {
        const queue = await limited({ retryLimit: 9 });
        for (const [options, rest] of [[BARE, { namespace: null, task: null }], [undefined], [{}], [{}, { mode: 'replace' }]]) {
            assert.deepEqual(limitsOf((await configure(queue, options, rest)).json.options), LIMITS);
        }
        assert.equal((await stored(queue)).retryLimit, 3);
        await configure(queue, { paused: null, rateLimit: { perSeconds: '1', messages: 5.0 } }, { mode: 'replace' });
        assert.deepEqual(limitsOf(await stored(queue)), { maxConcurrency: 2, rateLimit: { messages: 5, perSeconds: 1 } });
    });

    it('stay on a protected queue until an admin overrides', async () => {
        const queue = await limited({ protected: true });
        const change = { paused: false, rateLimit: { messages: 100, perSeconds: 1 } };
        assert.match((await configure(queue, change)).headers['queen-warning'], /protected.*differs in paused, rateLimit$/);
        assert.deepEqual(limitsOf(await stored(queue)), LIMITS);
        await configure(queue, change, { override: true });
        assert.deepEqual(limitsOf(await stored(queue)), { ...LIMITS, ...change });
    });

    it('are named in the audit log', async () => {
        const queue = await limited();
        const lines = c.instance.log('worker').split('\n').filter((line) => line.includes('queue.configure') && line.includes(queue));
        assert.match(lines[0], /changes="paused,maxConcurrency,rateLimit"/);
    });

    it('refuse a bad value by field and limit, and change nothing', async () => {
        const queue = await limited();
        for (const [options, error] of [
            [{ paused: 'soon' }, /^paused must be a boolean, found "soon"/],
            [{ maxConcurrency: -1 }, /^maxConcurrency must be from 0 to 1000000, found -1/],
            [{ maxConcurrency: 1000001 }, /^maxConcurrency must be from 0 to 1000000/],
            [{ maxConcurrency: 1.5 }, /^maxConcurrency must be a whole number/],
            [{ maxConcurrency: [1] }, /^maxConcurrency must be a number/],
            [{ rateLimit: 100 }, /^rateLimit must be null or an object with messages and perSeconds, found 100/],
            [{ rateLimit: [100, 60] }, /^rateLimit must be null or an object/],
            [{ rateLimit: {} }, /^rateLimit needs messages, a whole number from 1 to 1000000000/],
            [{ rateLimit: { messages: 1, perSeconds: null } }, /^rateLimit needs perSeconds, a whole number from 1 to 86400/],
            [{ rateLimit: { messages: 1, perSeconds: 1, burst: 5 } }, /^rateLimit has the unknown field "burst"; its fields are messages and perSeconds/],
            [{ rateLimit: { messages: 0, perSeconds: 1 } }, /^rateLimit.messages must be from 1 to 1000000000, found 0/],
            [{ rateLimit: { messages: 1, perSeconds: 86401 } }, /^rateLimit.perSeconds must be from 1 to 86400, found 86401/],
            [{ rateLimit: { messages: 'many', perSeconds: 1 } }, /^rateLimit.messages must be a number, found "many"/],
        ]) assertError(await configure(queue, { paused: false, ...options }), 400, error);
        assert.deepEqual(limitsOf(await stored(queue)), LIMITS);
    });
});

describe('mode "create"', () => {
    it('lets one of several calls make the queue, and the others change nothing', async () => {
        const queue = unique();
        const answers = await Promise.all([1, 2, 3, 4].map((leaseTime) => configure(queue, { leaseTime }, { mode: 'create' })));
        const [winner, ...losers] = answers.sort((a, b) => a.status - b.status);
        for (const loser of losers) assertError(loser, 409, new RegExp(`^queue "${queue}" already exists`));
        assert.equal((await stored(queue)).leaseTime, winner.json.options.leaseTime);
    });
});

describe('GET /api/v1/resources/queue-options', () => {
    const table = async () => (await c.queen.get('/api/v1/resources/queue-options')).json.options;

    it('describes each option in one sentence, section by section', async () => {
        const options = await table();
        for (const { name, description } of options) assert.match(description, /^[^`*]+\.$/, name);
        const headings = options.map((o) => o.section).filter((section, i, all) => section !== all[i - 1]);
        assert.deepEqual(headings, [...new Set(headings)]);
        assert.deepEqual(options.filter((o) => !o.hasEffect).map((o) => o.name), ['ttl', 'retentionSinkHold', 'retentionSinkHoldMaxSeconds']);
    });

    it('has defaults that configure takes back, without a warning', async () => {
        const [options, fresh, filled] = [await table(), unique(), unique()];
        const defaults = (rows) => Object.fromEntries(rows.map((o) => [o.name, o.default]));
        await configure(fresh, {});
        assert.deepEqual(await stored(fresh), defaults(options.filter((o) => !o.optional)));
        assert.equal((await configure(filled, defaults(options))).headers['queen-warning'], undefined);
        const unstored = { rateLimit: null, from: null, where: null, partitionBy: null, start: 'now' };
        assert.deepEqual({ ...unstored, ...await stored(filled) }, defaults(options));
    });

    it('has only the types that released forms know', async () => {
        const options = await table();
        assert.deepEqual([...new Set(options.map((o) => o.type))].sort(), ['boolean', 'choice', 'integer', 'rate', 'string']);
        assert.deepEqual(options.filter((o) => o.format).map((o) => [o.name, o.format]), [['from', 'sources']]);
    });

    it("has the host's settings as defaults", async () => {
        const listed = await optionsOfHost(c.instance, { retryScope: 'message', maxDeliveries: 7 });
        const defaults = Object.fromEntries(listed.map((o) => [o.name, o.default]));
        assert.deepEqual([defaults.retryScope, defaults.maxDeliveries], ['message', 7]);
    });
});
