// queenctl configure, search and schedule.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { deadLetters, upTo } from '../../lib/dead_letters.mjs';
import { damageSegments } from '../../lib/internals/segments.mjs';
import { unique, useQueen } from '../../lib/queen.mjs';
import { answer, startRelay } from '../docs/relay.mjs';
import { finish, jsonLines } from './program.mjs';

const BIG = '123456789012345678901234567890';

describe('queenctl configure, search and schedule', { concurrency: 4 }, () => {
    const c = useQueen();
    const ctl = (args, options) => finish(c, args, options);
    const json = async (args) => JSON.parse((await ctl([...args, '--json'])).out);

    it('configure sets options of every type, and keeps the others', async () => {
        const queue = unique();
        const created = await ctl(['configure', queue, 'maxDeliveries=2', 'rateLimit=100/60s',
            'namespace=007', 'task=12', 'retryScope=message', 'deadLetterQueue=on']);
        assert.match(created.err + created.out, /^Created[^]*\nmaxDeliveries +2 /);
        await ctl(['configure', queue, 'maxDeliveries=null', 'maxConcurrency=4']);
        const { options, namespace, task } = await json(['configure', queue]);
        assert.deepEqual([options.maxDeliveries, options.maxConcurrency, options.rateLimit, options.retryScope, namespace, task],
            [undefined, 4, { messages: 100, perSeconds: 60 }, 'message', '007', '12']);
        await ctl(['configure', queue, 'rateLimit={"perSeconds":1,"messages":5}']);
        assert.match((await ctl(['configure', queue])).out, /\nleaseTime +300 +seconds\n[^]*\npaused +false/);
    });

    it('configure and pause fail unless the queue can have the values', async () => {
        const queue = unique();
        for (const bad of [['maxDelivery=2'], ['paused'], ['ttl=1', 'ttl=2']]) await ctl(['configure', queue, ...bad], { code: 2 });
        assert.match((await ctl(['configure', queue, 'rateLimit=fast'], { code: 1 })).err, /rateLimit/);
        assert.match((await ctl(['configure', queue, 'leaseTime=0'], { code: 1 })).err, /leaseTime cannot be set to 0; it would be 1/);
        await ctl(['configure', queue, 'leaseTime=9', 'protected=true']);
        for (const args of [['configure', queue, 'maxDeliveries=2'], ['configure', queue, 'leaseTime=null'], ['pause', queue]]) {
            const refused = await ctl(args, { code: 1 });
            assert.match(refused.out + refused.err, /^queenctl: [^]*protected and was not changed; an admin can add --override\n$/);
            await ctl([...args, '--override']);
        }
        const { options } = await json(['configure', queue]);
        assert.deepEqual([options.maxDeliveries, options.leaseTime, options.paused], [2, 300, true]);
    });

    it('dlq list includes the day of --to, and dlq purge says that it does not', async () => {
        const queue = unique();
        await deadLetters(c.queen, queue, ['a']);
        const day = (await c.queen.dlq({ queue })).json.messages[0].failedAt.slice(0, 10);
        assert.equal((await json(['dlq', 'list', queue, '--from', day, '--to', day])).messages.length, 1);
        const { out, err } = await ctl(['dlq', 'purge', queue, '--to', day, '--yes'], { warns: true });
        assert.match(err + out, /stop at the start of a date[^]*Deleted 0/);
    });

    it('resume names what is still paused', async () => {
        const queue = unique(), group = (name, action) => c.queen.post(`/api/v1/consumer-groups/${name}/queues/${queue}/${action}`, {});
        await c.queen.configure(queue, { paused: true });
        for (const name of ['billing', 'mail']) await group(name, 'pause');
        assert.equal((await group('mail', 'resume')).json.queuePaused, true);
        const resumed = await ctl(['resume', queue]);
        assert.equal(resumed.out, `Resumed ${queue}.\n`);
        assert.equal(resumed.err, `The group billing is still paused.\n  To continue: queenctl resume --group billing ${queue}\n`);
        assert.equal((await ctl(['configure', queue, 'paused=false'])).err, resumed.err);
        assert.deepEqual((await c.queen.configure(queue, { paused: null })).pausedGroups, ['billing']);
        assert.equal((await ctl(['resume', queue, '--group', 'billing'])).err, '');
    });

    it('configure warns that a longer period of a rate misses earlier deliveries', async () => {
        const queue = unique();
        for (const rate of ['2/1', '2/2']) await ctl(['configure', queue, `rateLimit=${rate}`]);
        await c.queen.push(queue, ['a']);
        await c.queen.take(queue, ['a']);
        assert.match((await ctl(['configure', queue, 'rateLimit=6/600'], { warns: true })).err, /warning: rateLimit .* more than 2 s ago .* 600 s.* 6 more/);
        for (const rate of ['6/600', '3/60']) await ctl(['configure', queue, `rateLimit=${rate}`]);
    });

    it('a mistyped word gets an error that names the nearest one', async () => {
        for (const [line, error] of [
            ['qeues', 'no command qeues; did you mean queues?'], ['replay q', 'did you mean dlq replay?'], ['frobnicate', 'no command frobnicate'],
            ['--token=secret queues', 'found --token; options follow the command'], ['dlq lsit', 'did you mean list?'],
            ['dlq', 'actions: list reasons replay purge add'], ['tenant lst', 'did you mean list?'],
            ['seek q --dryrun', 'no option --dryrun; did you mean --dry-run?'], ['queues --tokne=secret', 'no option --tokne; did you mean --token?'],
            ['lag --group', '--group needs a value'], ['lag --watch=1', '--watch takes no value'], ['status --jsno', 'did you mean --json?'],
            ['token --rule admin', 'did you mean --role?'], ['reload now', 'takes no arguments'], ['scale', 'scale takes N'],
            ['configure q maxDelivery=2', 'did you mean maxDeliveries?'],
        ]) {
            const { out, err } = await ctl(line.split(' '), { code: 2 });
            const lines = err.split('\n');
            assert.ok(out === '' && lines[0].startsWith('queenctl: ') && lines[0].endsWith(error) && lines.length < 10, `${line}: ${err}`);
        }
        assert.match((await ctl(['--help'])).out, /\nRepair deliveries:\n {2}dlq +List, .*\n {2}seek /);
        assert.equal((await ctl(['help', 'seek'])).out, (await ctl(['seek', '-h'])).out);
    });

    const addTimers = (queue, keys) => c.queen.post('/api/v1/timers', { operations: keys.map((timerKey) =>
        ({ op: 'schedule', queue, timerKey, txn: timerKey, delayMs: 3600000, payload: btoa(BIG) })) });

    it('clear and delete say what would be lost, and ask', async () => {
        const queue = unique();
        await deadLetters(c.queen, queue, ['dead']);
        await c.queen.push(queue, ['a', 'b'], 'p');
        await c.queen.push(queue, ['c'], 'other');
        await addTimers(queue, ['k']);
        for (const command of ['clear', 'delete']) {
            assert.match((await ctl([command, queue], { code: 1 })).err, /permanently: 4, of which 3 are pending[^]*add --yes/);
            await ctl([command, unique(), '--yes'], { code: 5 });
        }
        await ctl(['clear', queue, '-p', 'typo', '--dry-run'], { code: 5 });
        assert.deepEqual(await json(['clear', queue, '-p', 'p', '--dry-run', '--yes']), { messages: 2, cleared: 0 });
        assert.equal((await ctl(['clear', queue, '-p', 'p', '--yes'])).out, 'Cleared 2.\n');
        await c.queen.configure(queue, { protected: true });
        for (const command of ['clear', 'delete']) assert.match((await ctl([command, queue, '--yes'], { code: 1 })).err, /--override/);
        assert.deepEqual(await json(['clear', queue, '--yes', '--override']), { messages: 2, cleared: 2 });
        assert.deepEqual(await json(['delete', queue, '--dry-run', '--yes']),
            { deleted: false, messages: 0, pending: 0, deadLetters: 1, timers: 1, schedules: 0, truncated: false });
        assert.equal((await ctl(['delete', queue, '--yes', '--override'])).out, `Deleted ${queue}.\n`);
        await ctl(['timers', 'list', queue], { code: 5 });
    });

    it('timers lists, shows and cancels timers, also of a queue that does not exist yet', async () => {
        const queue = unique();
        await addTimers(queue, ['a/1 x', 'b']);
        const page = await ctl(['timers', 'list', queue, '--limit', '1']);
        assert.match(page.out + page.err, /^KEY .*\na\/1 x +Default .*\nThere are more; continue with --after \$'a\/1 x'\n$/);
        assert.match((await ctl(['timers', 'show', queue, 'a/1 x'])).out, new RegExp(`payload: +${BIG}\n`));
        await ctl(['timers', 'cancel', queue, 'a/1 x'], { code: 1 });
        await ctl(['timers', 'cancel', queue, 'a/1 x', '--dry-run']);
        assert.equal((await ctl(['timers', 'cancel', queue, 'a/1 x', '--yes'])).out, 'Cancelled a/1 x.\n');
        await ctl(['timers', 'cancel', queue, 'a/1 x', '--yes'], { code: 5 });
        assert.deepEqual((await json(['timers', 'list', queue])).rows.map((row) => row.timerKey), ['b']);
        assert.equal((await json(['delete', queue, '--yes'])).deleted, true);
    });

    it('takes relative times, durations and rates with units', async () => {
        const queue = unique();
        const { options } = await json(['configure', queue, 'rateLimit=100/m', 'leaseTime=1h30m', 'minPopWaitTime=2s']);
        assert.deepEqual([options.rateLimit, options.leaseTime, options.minPopWaitTime], [{ messages: 100, perSeconds: 60 }, 5400, 2000]);
        assert.equal((await json(['configure', queue, 'rateLimit=100/1.5h'])).options.rateLimit.perSeconds, 5400);
        for (const bad of ['rateLimit=100/', 'rateLimit=100/ms', 'rateLimit=100/.5h', 'leaseTime=1500ms', 'leaseTime=1M']) await ctl(['configure', queue, bad], { code: 1 });
        await deadLetters(c.queen, queue, ['a']);
        const listed = async (...range) => (await json(['dlq', 'list', queue, ...range])).messages.length;
        assert.deepEqual([await listed('--from', '-1h', '--to', '+1h'), await listed('--to', '2 days ago'), await listed('--to=now-1h')], [1, 0, 0]);
        assert.match((await ctl(['dlq', 'list', queue, '--from', '1h'], { code: 2 })).err, /write -1h/);
        const { targetTimestamp } = await json(['seek', queue, '-g', 'g', '--to', '-1w', '--yes']);
        assert.equal(Math.round((Date.now() - Date.parse(targetTimestamp)) / 3600000), 7 * 24);
        assert.equal((await json(['schedule', 'set', queue, 'k', '--every', '2d', '--payload', '1'])).everySeconds, 172800);
    });

    it("search shows each group's state, and push reads its output", async () => {
        const [queue, copy] = [unique(), unique()];
        await deadLetters(c.queen, queue, ['order-4711'], { reason: () => 'card declined' });
        await c.queen.take(queue, ['order-4711'], { consumerGroup: 'mail', subscriptionMode: 'all' });
        await ctl(['push', queue, '--items'], { input: `{"headers":{"kind":"a&b"},"payload":${BIG}}` });
        const found = await ctl(['search', queue, '--transaction-id', 'order-4711']);
        assert.match(found.out, /offset 0, transaction order-4711\n[^]*group g: dead_letter \(card declined\)\n +group mail: processing\n$/);
        assert.match(found.err, /Searched \d+ of \d+ messages, found 1\.\n$/);
        const { out } = await ctl(['search', queue, '--header', 'kind:a&b', '--json']);
        await ctl(['push', copy, '--items'], { input: out });
        assert.match((await ctl(['search', copy, '--text', '7890'])).out, new RegExp(`payload: +${BIG}\n +headers: +\\{"kind":"a&b"\\}`));
        await ctl(['search', queue], { code: 2 });
        await ctl(['search', unique(), '--text', 'x'], { code: 5 });
    });

    it('search goes on step by step, through a busy moment, up to its limit', async (t) => {
        const queue = unique();
        await c.queen.push(queue, upTo(250).map((n) => `order-${n}`));
        const refusals = [answer(503, { error: 'timeout' })];
        const url = await startRelay(t, c.instance.url, (request, response) => request.url.includes('cursor=') && refusals.pop()?.(response));
        const all = await ctl(['search', queue, '--text', 'order', '--limit', '1000', '--json', '--url', url]);
        assert.deepEqual([jsonLines(all.out).map((hit) => hit.offset + 1).sort((a, b) => a - b), refusals], [upTo(250), []]);
        const some = await ctl(['search', queue, '--text', 'order', '--limit', '120', '--json']);
        assert.equal(jsonLines(some.out).length, 120);
        assert.match(some.err, /found 120; raise --limit/);
    });

    it('search warns about messages that it could not read', async () => {
        const queue = unique();
        await c.queen.push(queue, ['a']);
        await damageSegments(c.instance, queue);
        assert.match((await ctl(['search', queue, '--text', 'a'], { warns: true })).err, /found 0[^]*may be incomplete.*damaged: 1/);
    });

    it('schedule sets, shows, lists and deletes', async () => {
        const queue = unique(), key = 'daily/eu?';
        const set = ['schedule', 'set', queue, key, '--cron', '30 2 29 2 *', '--timezone', 'Europe/Berlin', '--payload', BIG, '-p', 'eu', '--headers', '{"a":"b"}'];
        assert.match((await ctl(set)).err, /Created/);
        assert.match((await ctl(set)).err, /unchanged/);
        assert.match((await ctl(['schedule', 'show', queue, key])).out,
            new RegExp(`partition eu\n.*30 2 29 2 \\* in Europe/Berlin\n.*${BIG}\n.*"a":"b"[^]*(  next: +\\d+-02-29T01:30.*\n){3}$`));
        await ctl(['schedule', 'set', queue, 'tick', '--every', '86400', '--payload', 'null']);
        const page = await ctl(['schedule', 'list', queue, '--limit', '1']);
        assert.match(page.out, /daily\/eu\? .*Europe\/Berlin +- +\d+-02-29T/);
        const after = /--after (\S+)/.exec(page.err)[1];
        assert.deepEqual((await json(['schedule', 'list', queue, '--after', after])).schedules.map((s) => s.key), ['tick']);

        assert.match((await ctl(['schedule', 'set', queue, key, '--cron', '0 0 30 2 *', '--payload', '1'], { code: 1 })).err, /cron/);
        for (const bad of [['--payload', '1'], ['--every', '5'], ['--every', '5', '--payload', '1,"key":2']])
            await ctl(['schedule', 'set', queue, key, ...bad], { code: 2 });
        await ctl(['schedule', 'show', queue], { code: 2 });
        for (const [[action, ...options], text] of [
            [['pause', '--dry-run'], /^Would pause/], [['pause'], /^Paused/], [['pause'], /already paused/], [['show'], /paused: +yes\n$/],
            [['run', '--dry-run', '--transaction-id', 'r'], /^Would push/], [['run', '--transaction-id', 'r'], /^Pushed r /],
            [['run', '--transaction-id', 'r'], /already has/], [['run'], /^Pushed [-\da-f]{36} /], [['resume'], /^Resumed.*\n +next: +\d+-02-29T/],
        ]) assert.match((await ctl(['schedule', action, queue, key, ...options])).out, text);
        await ctl(['schedule', 'delete', queue, key], { code: 1 });
        await ctl(['schedule', 'delete', queue, key, '--yes']);
        for (const action of ['show', 'delete', 'pause', 'run']) await ctl(['schedule', action, queue, key], { code: 5 });
    });
});
