// Flows in queenctl push, jobs, why and work.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { HOUR, jobQueue, jobRoutes } from '../../lib/jobs.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { answer, startRelay } from '../docs/relay.mjs';
import { finish } from './program.mjs';

describe('queenctl with flows', { concurrency: 3 }, () => {
    const c = useQueen();
    const ctl = (args, options) => finish(c, args, options);
    const push = (queue, input, ...args) => ctl(['push', queue, ...args], { input });
    const list = async (queue) => (await jobRoutes(c.queen, queue).list()).json;
    const work = (args, command = 'true') => ctl(['work', ...args, '--until-empty', '--', command], { warns: true });

    it('push gives its flow to lines, items and copies, unless an item has its own', async () => {
        const queue = await jobQueue(c.queen, []), key = unique(), own = { key: unique(), after: 'ended' };
        const options = ['--flow', key, '--concurrency', '2', '--delay', '1h', '--cooldown'];
        await push(queue, '1', ...options, '0.25');
        const listing = (await ctl(['jobs', queue, '--json'])).out;
        await push(queue, JSON.stringify([{ payload: 2 }, { payload: 3, flow: own }]), '--items', ...options, '2m');
        await push(queue, listing, '--items', '--new-ids', ...options, '3');
        const limited = (cooldownSeconds) => ({ key, concurrency: 2, cooldownSeconds });
        assert.deepEqual((await list(queue)).jobs.map(({ flow }) => flow), [limited(0.25), limited(120), own, limited(3)]);
        assert.match((await ctl(['push', queue, '--items', '--new-ids'], { input: listing, warns: true })).err, /does not join the flow/);
    });

    it('push refuses bad options', async () => {
        for (const [args, error] of [['--concurrency 1', /--concurrency needs --flow/], ['--flow k --after all', /completed or ended/],
            ['--flow k --cooldown 2d', /0 to 86400/], ['--flow k --concurrency 0', /1 to 10000/]])
            assert.match((await ctl(['push', 'q', ...args.split(' ')], { code: 2 })).err, error);
    });

    it('clear and delete announce the held jobs that they remove', async () => {
        const queue = await jobQueue(c.queen, []);
        await push(queue, '0', '--flow', queue, '--concurrency', '1', '--delay', '1h');
        await push(queue, '1\n2', '--flow', queue, '--after', 'ended');
        for (const args of ['delete --dry-run', 'clear --dry-run', 'clear --yes --partition Default']) {
            const { out, err } = await ctl([...args.split(' '), queue, '--json']);
            assert.match(err, /Held jobs of flows that go too: 2\./);
            assert.equal(JSON.parse(out).held, 2);
        }
    });

    it('work --until-empty runs every round, through cooldowns and across queues', async () => {
        const photos = await jobQueue(c.queen, []), albums = await jobQueue(c.queen, []), key = unique();
        await push(photos, '1\n2', '--flow', key, '--concurrency', '1', '--cooldown', '0.7');
        await push(photos, '3\n4\n5', '--flow', key, '--concurrency', '1');
        await push(albums, '6\n7', '--flow', key, '--after', 'completed');
        await work([albums, photos]);
        assert.deepEqual([(await list(photos)).counts.completed, (await list(albums)).counts.completed], [5, 2]);
    });

    it('work --until-empty leaves a key that waits for a retry, a time, another queue or a pause', async () => {
        const queue = await jobQueue(c.queen, [], { retryDelay: HOUR * 1000 }), paused = await jobQueue(c.queen, [], { paused: true }), key = unique();
        await push(queue, '1\n2', '--flow', unique(), '--concurrency', '1');
        await push(queue, '3', '--flow', unique(), '--concurrency', '1', '--delay', '1h');
        await push(paused, '4', '--flow', key);
        await push(queue, '5', '--flow', key, '--after', 'ended');
        await work([queue, paused], 'false');
        const { retrying, held, scheduled } = (await list(queue)).counts;
        assert.deepEqual([retrying, held, scheduled], [1, 2, 1]);
    });

    it('work --until-empty ends if a gateway forbids the depth', async (t) => {
        const url = await startRelay(t, c.instance.url, (request, response) => request.url.includes('/depth') && answer(403, {})(response));
        assert.match((await work([await jobQueue(c.queen, []), '--url', url])).err, /cannot tell whether/);
    });

    it('work --until-empty leaves a blocked key, which jobs and why explain', async () => {
        const queue = await jobQueue(c.queen, []), key = unique();
        await push(queue, '1', '--flow', key);
        await push(queue, '2', '--flow', key, '--after', 'completed', '--id-prefix', 'z');
        await work([queue, '--dead-on', '1'], 'false');
        await until(async () => (await c.queen.get(`/api/v1/flows/${key}`)).json.failed === 1, 'the failure');
        const table = await ctl(['jobs', queue, '--state', 'held']);
        assert.match(table.out, new RegExp(`z1 +held .*blocked by a failure.*${key}`));
        assert.match(table.err, /1 held/);
        assert.match((await ctl(['jobs', 'show', queue, 'z1'])).out, new RegExp(`flow: +${key}, after completed\n[^]*blocked by a failure`));
        assert.match((await ctl(['why', queue])).out, new RegExp(`flow "${key}" has failed.*run or cancel the held job[^]*--state held`));
        assert.equal((await ctl(['jobs', 'cancel', queue, '--state', 'held', '--yes'])).out, 'Jobs cancelled: 1.\n');
    });
});
