// The current queenctl against released brokers, which lack some of what it asks for.
import assert from 'node:assert/strict';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { jobIds } from '../../lib/jobs.mjs';
import { Queen, unique } from '../../lib/queen.mjs';
import { buildRelease, skipUnlessBuilt } from '../../lib/release.mjs';
import { crash, finish } from './program.mjs';
import { startHandler } from './worker.mjs';

const RELEASE = 'f596b3d';
const ON_ITS_OWN_SCHEMA = { workers: 1, env: { QUEEN_BUILD_DIR: '' } }; // or it starts from the pool's migrated cluster
const WITHOUT_NEXT = '3588317c';
const WITHOUT_JOB_LIST = '535af11d';
const G = { consumerGroup: 'g', subscriptionMode: 'all', batch: 2 };

describe(`queenctl with a broker of ${RELEASE}`, { skip: skipUnlessBuilt(RELEASE, 'the test of queenctl with a released broker') }, () => {
    const c = {}, queue = unique();
    const ctl = (args, options) => finish(c, args, options);
    let batch;

    before(async () => {
        const release = await import(path.join(await buildRelease(RELEASE), 'tests/e2e/lib/instance.mjs'));
        c.instance = await release.startInstance(ON_ITS_OWN_SCHEMA);
        c.queen = new Queen(c.instance);
        await c.queen.configure(queue, { leaseTime: 3600 });
        await c.queen.push(queue, ['a', 'b']);
        await (await c.queen.take(queue, ['a', 'b'], { ...G, consumerGroup: 'fast' })).complete();
        batch = await c.queen.take(queue, ['a', 'b'], G);
    });
    after(async () => {
        c.queen?.close();
        await c.instance?.stop();
    });

    it('claims no success for what that broker cannot do', async () => {
        const cursor = [queue, '-g', 'g', '-p', 'Default', '--yes'];
        for (const [args, reason] of [
            [['pause', queue], /paused was not set/],
            [['configure', queue, 'maxConcurrency=2'], /maxConcurrency was not set/],
            [['dlq', 'add', ...cursor, '--end-lease'], /too old/],
            ...[['pause', queue, '-g', 'g'], ['end-lease', ...cursor], ['erase', queue, '-p', 'Default', '--yes'], ['search', queue, '--text', 'a'], ['schedule', 'list'],
                ['schedule', 'set', queue, 'k', '--every', '5', '--payload', '1']].map((words) => [words, /no such route/]),
        ]) {
            const { out, err } = await ctl(args, { code: 1 });
            assert.match(err, reason);
            assert.equal(out, '');
        }
        await ctl(['configure', queue, 'maxDeliveries=5']);
        assert.match((await ctl(['configure', queue])).out, /\nmaxDeliveries +5/);
    });

    it('refuses --cause, which that broker would read as all dead letters', async () => {
        const dead = unique();
        await c.queen.push(dead, ['a']);
        await (await c.queen.take(dead, ['a'], G)).ack([['a', 'dlq']]);
        for (const words of [['list'], ['purge', '--yes'], ['replay', '--yes']]) await ctl(['dlq', ...words, dead, '--cause', 'other'], { code: 1 });
        assert.match((await ctl(['dlq', 'reasons', dead], { warns: true })).out, /REASON\n +1 /);
    });

    it('offers neither to remove a group nor to skip a suspect, and makes up no count', async () => {
        assert.match((await ctl(['unsubscribe', queue, '-g', 'g', '--dry-run'], { warns: true })).err, /no count[^]*g is not idle/);
        await crash(c, batch);
        const { out } = await ctl(['why', queue]);
        assert.match(out, /g holds back[^]*too old to tell[^]*lease_expired/);
        assert.doesNotMatch(out, /queenctl/);
    });
});

it('queenctl work pops separately from a broker that ignores next', { skip: skipUnlessBuilt(WITHOUT_NEXT, 'the test of queenctl work with a released broker') }, async (t) => {
    const release = await import(`${await buildRelease(WITHOUT_NEXT)}/tests/lib/instance.mjs`);
    const instance = await release.startInstance(ON_ITS_OWN_SCHEMA), queen = new Queen(instance), ids = jobIds(40), handler = await startHandler(t);
    t.after(() => {
        queen.close();
        return instance.stop();
    });
    await queen.configure('q', { profile: 'jobs' });
    await queen.push('q', ids);
    await finish({ instance }, ['work', 'q', '-g', 'g', '--concurrency', '5', '--until-empty', '--post', handler.url]);
    assert.deepEqual(handler.calls.map(({ id }) => id).sort(), ids.sort());
});

it('queenctl work keeps its jobs with a broker whose renewals list none, and that ignores batchRetries', { skip: skipUnlessBuilt(WITHOUT_JOB_LIST, 'the test of queenctl work with a released broker') }, async (t) => {
    const release = await import(`${await buildRelease(WITHOUT_JOB_LIST)}/tests/lib/instance.mjs`);
    const instance = await release.startInstance(ON_ITS_OWN_SCHEMA), queen = new Queen(instance), ids = jobIds(40);
    const handler = await startHandler(t, ({ id }, response) => setTimeout(() => response.end(), id === 'j2' ? 4000 : 0)); // beyond a renewal
    t.after(() => {
        queen.close();
        return instance.stop();
    });
    await queen.configure('q', { profile: 'jobs', leaseTime: 6 });
    await queen.push('q', ids);
    await finish({ instance }, ['work', 'q', '--concurrency', '5', '--until-empty', '--post', handler.url]);
    assert.deepEqual(handler.calls.map(({ id }) => id).sort(), ids.sort());
});

it('queenctl apply changes nothing on a broker without its route', { skip: skipUnlessBuilt(WITHOUT_JOB_LIST, 'the test of queenctl apply with a released broker') }, async (t) => {
    const { startInstance } = await import(`${await buildRelease(WITHOUT_JOB_LIST)}/tests/lib/instance.mjs`);
    const c = { instance: await startInstance(ON_ITS_OWN_SCHEMA) };
    t.after(() => c.instance.stop());
    for (const [leaseTime, ...flags] of [[5, '--dry-run'], ['soon'], [5]]) {
        const input = JSON.stringify({ queues: { a: {}, b: { options: { leaseTime } } } });
        assert.match((await finish(c, ['apply', '-', ...flags], { input, code: 1 })).err, /its version\nNothing was changed/);
    }
    assert.deepEqual(JSON.parse((await finish(c, ['queues', '--json'])).out).queues, []);
});
