// The profile "jobs": the defaults that it changes, and what undoes them.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { configureAsReleased } from '../../lib/internals/released_jobs.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';

const JOBS = { profile: 'jobs', leaseScope: 'message', spread: 0, retryScope: 'message', retryBackoff: 10, retryDelayMax: 3600000, maxDeliveries: 3,
    retentionEnabled: true, completedRetentionSeconds: 604800 };
const CREATE = { leaseTime: 300, retryLimit: 3, priority: 0, delayedProcessing: 0, windowBuffer: 0, maxSize: 0, retentionSeconds: 0,
    completedRetentionSeconds: 0, encryptionEnabled: false };

const storedOn = (c) => async (queue) => (await c.queen.get(`/api/v1/resources/queues/${queue}`)).json.options;
const assertHas = (options, wanted) => assert.deepEqual(options, { ...options, ...wanted });

describe('the profile jobs', { concurrency: true }, () => {
    const c = useQueen({ defaultPause: true }), stored = storedOn(c);
    const set = async (queue, options, rest) => (await c.queen.configure(queue, options, rest)).options;

    it('shows its values in the answers, and none restores the usual ones', async () => {
        const queue = unique(), usual = await set(queue, {});
        assert.deepEqual(await set(queue, { profile: 'jobs' }), { ...usual, ...JOBS, jobHistory: true });
        assertHas(await stored(queue), JOBS);
        assert.deepEqual(await set(queue, { profile: 'none' }), { ...usual, profile: 'none' });
    });

    it('yields to options that were set before, with it or after it; null restores its value', async () => {
        const queue = unique();
        await set(queue, { retryBackoff: 2 });
        await set(queue, { profile: 'jobs', spread: 4 });
        assertHas(await set(queue, { completedRetentionSeconds: 0, profile: 'jobs' }), { ...JOBS, retryBackoff: 2, spread: 4, completedRetentionSeconds: 0 });
        assertHas(await set(queue, { spread: null }), { spread: 0, leaseScope: 'message', retryBackoff: 2 });
        assertHas(await set(queue, {}, { mode: 'replace' }), JOBS);
    });

    it('keeps the order with leaseScope partition', async () => {
        const queue = unique();
        assertHas(await set(queue, { profile: 'jobs', leaseScope: 'partition' }), { ...JOBS, leaseScope: 'partition' });
        await c.queen.push(queue, ['a', 'b']);
        await c.queen.take(queue, ['a', 'b'], { batch: 2 });
        assertHas(await set(queue, { spread: null }), JOBS);
        const both = await c.queen.post('/api/v1/configure', { queue, options: { spread: 4, leaseScope: 'message' } });
        assert.match(both.headers['queen-warning'], /leaseScope has no effect until spread is 0/);
    });

    it('leaves a job queue of 0.4.0 spread, until a call sends spread null', async () => {
        const [queue, other] = [unique(), unique()], usual = await set(unique(), {});
        for (const name of [queue, other]) await configureAsReleased(c.instance, name, { profile: 'jobs' });
        const spread = { ...usual, ...JOBS, spread: 1024 };
        delete spread.leaseScope;
        assert.deepEqual(await set(queue, { profile: 'jobs' }), spread);
        assert.deepEqual(await set(queue, {}, { mode: 'replace' }), spread);
        assertHas(await set(queue, { spread: null }), JOBS);
        assert.deepEqual(await set(other, { profile: 'none' }), { ...usual, profile: 'none' });
    });

    it('survives the create() of a client', async () => {
        const queue = unique();
        assertHas(await set(queue, { ...CREATE, profile: 'jobs' }), JOBS);
        await set(queue, { retryLimit: 8 });
        const bare = await c.queen.post('/api/v1/configure', { queue, options: CREATE });
        assertHas(bare.json.options, { ...JOBS, retryLimit: 8 });
        assert.match(bare.headers['queen-warning'], /retryLimit stays 8.*completedRetentionSeconds stays 604800/);
        assertHas(await set(queue, { ...CREATE, leaseTime: 20 }), { ...JOBS, leaseTime: 20 });
    });

    it('does not put a dormant retentionSeconds into effect', async () => {
        const queue = unique();
        await set(queue, { retentionSeconds: 60 });
        const answer = await c.queen.post('/api/v1/configure', { queue, options: { profile: 'jobs' } });
        assertHas(answer.json.options, { ...JOBS, retentionEnabled: false });
        assert.match(answer.headers['queen-warning'], /left retentionEnabled off/);
    });
});

describe('QUEEN_DEFAULT_PROFILE', () => {
    const c = useQueen({ env: { QUEEN_DEFAULT_PROFILE: 'jobs' } }), stored = storedOn(c);

    it('applies to every new queue that names no profile', async () => {
        await c.queen.push('pushed', ['a']);
        await c.queen.nothing('popped');
        await c.queen.configure('created', CREATE);
        await c.instance.psql("select queen.push('sql', null, '1'::json)");
        await until(() => stored('sql'), 'the keeper creates the queue');
        for (const queue of ['pushed', 'popped', 'created', 'sql']) assertHas(await stored(queue), JOBS);
        assert.equal((await c.queen.configure('ordered', { profile: 'none' })).options.retryMode, undefined);
    });
});
