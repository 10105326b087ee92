// The queenctl commands that work over HTTP.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import net from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { describe, it } from 'node:test';
import { deadLetters, manyDeadLetters, upTo } from '../../lib/dead_letters.mjs';
import { addAgedRecords, agedRecords } from '../../lib/internals/aged_records.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { bearer, SECRET, sign } from '../../lib/tokens.mjs';
import { finish, jsonLines, start } from './program.mjs';
import { startHandler, startWorker } from './worker.mjs';

const G = { consumerGroup: 'g', subscriptionMode: 'all', batch: 1 };

describe('queenctl over HTTP', { concurrency: 4 }, () => {
    const c = useQueen();
    const ctl = (args, options) => finish(c, args, options);
    const json = async (args, options) => JSON.parse((await ctl([...args, '--json'], options)).out);
    const stored = async (queue) => (await c.queen.pop(queue, { ...G, consumerGroup: unique(), batch: 5000 })).json.messages.map((m) => m.data);
    const consumed = async (queue = unique()) => {
        await c.queen.push(queue, ['a', 'b', 'c']);
        await (await c.queen.take(queue, ['a'], G)).complete();
        return queue;
    };

    it('queues and lag print tables, and lag --watch follows changes', async (t) => {
        const queue = await consumed();
        assert.match((await ctl(['queues', '--search', queue])).out, new RegExp(`^QUEUE +PARTITIONS.*\n${queue} +1 +3 +2 +0 +0 +\\d+s\n$`));
        assert.match((await ctl(['lag', queue, '--sort', 'name', '--limit', '5'])).out, new RegExp(`\n${queue} +g +2 `));
        const watch = start(c, ['lag', queue, '--watch', '--interval', '1', '--json']);
        t.after(() => watch.child.kill());
        await until(() => watch.out.includes('"totalLag":2'), 'the first listing');
        await c.queen.push(queue, ['d']);
        await until(() => watch.out.includes('"totalLag":3'), 'the next listing');
    });

    it('lag --watch waits longer after a slow answer, and --interval needs it', async (t) => {
        const arrivals = [];
        const slow = http.createServer((_, response) => {
            arrivals.push(performance.now());
            setTimeout(() => response.end('{"groups":[],"total":0}'), 320); // a slow broker
        }).listen(0, '127.0.0.1');
        t.after(() => slow.close());
        await once(slow, 'listening');
        const watch = start(c, ['lag', '--watch', '--url', `http://127.0.0.1:${slow.address().port}`]);
        t.after(() => watch.child.kill());
        await until(() => arrivals.length > 1, 'the second request', 90000);
        assert.ok(arrivals[1] - arrivals[0] >= 3000); // load can only lengthen it
        assert.match((await ctl(['lag', '--interval', '5'], { code: 2 })).err, /needs --watch/);
    });

    it('why suggests commands that work, and no name can control the terminal or the shell', async () => {
        const name = unique(), queue = `-${name} /?'$(echo x)\\\x1b[2J\u009b\u202e\n日本`;
        await consumed(queue);
        await (await c.queen.take(queue, ['b'], G)).ack([['b', 'failed']]);
        await c.queen.take(queue, ['a'], { batch: 1 });
        const { out } = await ctl(['why', '--', queue]);
        assert.match(out, /group g: retrying[^]*1 of 3 retries[^]*offset 1, transaction b\n.*\{"t":"b"\}/);
        const listings = [await ctl(['queues', '--search', name]), await ctl(['queues', '--search', name, '--json'])];
        for (const text of [out, ...listings.map((listing) => listing.out)]) assert.doesNotMatch(text, /[^\n -~日本]/);
        assert.equal(JSON.parse(listings[1].out).queues[0].name, queue);
        for (const command of out.match(/queenctl .*/g)) await ctl(['-c', command.replace('--group', '--yes --group')], { program: 'bash' });
        const after = JSON.parse((await ctl(['why', '--json', '--', queue])).out);
        assert.deepEqual([after.deadLetters, after.partitions.map((p) => p.head.transactionId)], [1, ['a', 'c']]); // the leased group stays
    });

    it('push reads a file in order, and --id-prefix makes it repeatable', async (t) => {
        const queue = unique(), file = path.join(os.tmpdir(), `${queue}.jsonl`);
        fs.writeFileSync(file, `\ufeff${upTo(2500).map((n) => `${n}`.padEnd(500)).join('\r\n\r\n')}`);
        t.after(() => fs.rmSync(file));
        assert.equal((await json(['push', queue, file, '--id-prefix', 'run-'])).pushed, 2500);
        assert.equal((await json(['push', queue, file, '--id-prefix', 'run-'])).duplicates, 2500);
        assert.deepEqual(await stored(queue), upTo(2500));
    });

    it('push names a bad line, keeps the lines before it, and resumes', async () => {
        const queue = unique();
        assert.match((await ctl(['push', queue], { input: '1\n\n2\n{oops\n4\n', code: 1 })).err, /line 4: (?!.*line 1)[^]*--from-line 4/);
        await ctl(['push', queue, '--from-line', '4'], { input: '1\n\n2\n3\n4\n' });
        const items = [{ payload: 5, colour: 1 }, { payload: 6 }, { payload: 7, partition: 'p'.repeat(600) }, { payload: 8 }];
        const refused = await ctl(['push', queue, '--items'], { input: items.map((item) => JSON.stringify(item)).join('\n'), code: 1 });
        assert.match(refused.err, /warning: .*colour[^]*line 3: .*partition/);
        assert.deepEqual(await stored(queue), upTo(6));
    });

    it('tail shows the last messages of all partitions with their digits, and creates no group', async () => {
        const queue = unique();
        for (const [partition, input] of [['p', '1\n2'], ['r', '3'], ['p', '[123456789012345678901234567890, "a b"]']])
            await ctl(['push', queue, '-p', partition], { input });
        assert.match((await ctl(['tail', queue, '-n', '3'])).out, /^\S+ +p +1 +2\n\S+ +r +0 +3\n\S+ +p +2 +\[123456789012345678901234567890,"a b"\]\n$/);
        assert.equal((await json(['tail', queue, '-p', 'r'])).payload, 3);
        assert.equal((await json(['lag', queue])).total, 0);
    });

    it('tail --follow shows each line of an open pipe once, in new partitions too', async (t) => {
        const queue = unique();
        await ctl(['push', queue], { input: '0\n1' });
        const [tail, push] = [start(c, ['tail', queue, '-f', '-n1', '--json']), start(c, ['push', queue, '--items'])];
        t.after(() => [tail, push].forEach(({ child }) => child.kill()));
        const shown = (count) => until(() => jsonLines(tail.out).length >= count, () => `${count} lines: ${tail.err}`);
        for (const [payload, partition] of [[2, 'Default'], [3, 'new']]) {
            await shown(payload - 1);
            push.child.stdin.write(`${JSON.stringify({ payload, partition })}\n`);
        }
        await shown(3);
        assert.deepEqual(jsonLines(tail.out).map((line) => line.payload), [1, 2, 3]);
    });

    it('seek shows its count and needs consent', async () => {
        const queue = await consumed(), seek = ['seek', queue, '-g', 'g', '--to'];
        assert.equal((await json([...seek, 'end', '--dry-run'])).skipped, 2);
        assert.match((await ctl([...seek, 'end'], { code: 1 })).err, /skip: 2[^]*--yes/);
        await c.queen.take(queue, ['b'], G);
        await ctl([...seek, 'start', '--yes']);
        await c.queen.take(queue, ['a'], G);
        await ctl([...seek, 'end', '-p', 'Default', '--yes']);
        assert.equal((await json(['lag', queue])).groups[0].totalLag, 0);
    });

    it('dlq replay asks on a terminal, shows progress and keeps the order across steps', async () => {
        const queue = unique();
        const onTerminal = (input, code) => ctl(['-qec', `queenctl dlq replay ${queue} --all-groups`, '/dev/null'], { program: 'script', input, code });
        await manyDeadLetters(c.queen, queue, 1500);
        assert.match((await ctl(['dlq', 'replay', queue, '--all-groups', '--dry-run'])).err, /1500[^]*Every consumer group/);
        await onTerminal('n\n', 1);
        assert.deepEqual(await json(['dlq', 'replay', queue, '--all-groups', '--limit', '1', '-y']), { replayed: 1, remaining: 1499, unreadable: 0 });
        assert.match((await onTerminal('y\n', 0)).out, /Continue\?[^]*Replayed 1000 of 1499/);
        assert.deepEqual((await stored(queue)).slice(1), upTo(1500));
    });

    it('dlq lists, counts and purges by reason', async () => {
        const queue = unique();
        await deadLetters(c.queen, queue, ['a', 'b', 'c'], { reason: (id) => (id === 'b' ? 'other' : 'no & funds') });
        const page = await ctl(['dlq', 'list', queue, '--limit', '1']);
        assert.match(page.out + page.err, /no & funds +\{"t":"c"\} +2\nShowing 1 of 3/);
        assert.match((await ctl(['dlq', 'reasons', queue])).out, /\n +2 .* no & funds\n +1 .* other\n$/);
        await ctl(['dlq', 'purge', queue], { code: 1 });
        assert.deepEqual(await json(['dlq', 'purge', queue, '--dry-run']), { matched: 3, deleted: 0 });
        assert.deepEqual(await json(['dlq', 'purge', queue, '--reason', 'no & funds', '--to', '2999-01-01', '-y']), { matched: 2, deleted: 2 });
    });

    it('tells wrong usage, a missing queue and a broken connection apart', async (t) => {
        const purge = ['dlq', 'purge', unique(), '-y'];
        for (const args of [['why'], ['dlq'], ['queues', '--limit', 'x'], [...purge, '--limit', '1'], [...purge, '-p', '']]) await ctl(args, { code: 2 });
        for (const args of [purge, ...['why', 'lag', 'tail'].map((command) => [command, unique()])]) await ctl(args, { code: 5 });
        const broken = net.createServer((socket) => socket.once('data', () => socket.destroy())).listen(0, '127.0.0.1');
        t.after(() => broken.close());
        await once(broken, 'listening');
        const { err } = await ctl(['push', 'q', '--url', `http://127.0.0.1:${broken.address().port}`], { input: '1\n2\n', code: 3 });
        assert.match(err, /lines 1 to 2 may or may not be stored/);
    });

    it('finds the instance by its settings, without a URL', async () => {
        const env = { QUEENCTL_URL: '', QUEEN_PORT: `${c.instance.port}` };
        assert.equal((await json(['why', await consumed()], { env })).pending, 2);
    });
});

describe('a broker with tokens, tenants, encryption and limited history', () => {
    const c = useQueen({ workers: 1, env: {
        JWT_ENABLED: 'true', JWT_SECRET: SECRET, QUEEN_ENCRYPTION_KEY: 'ab'.repeat(32), QUEEN_TENANCY_HEADER: 'true',
        QUEEN_DLQ_RETENTION_DAYS: '7', QUEEN_TRACE_RETENTION_DAYS: '2', RETENTION_INTERVAL: '200', DEFAULT_SUBSCRIPTION_MODE: 'new',
    } });
    const ctl = async (args, options) => finish(c, args, { env: { QUEENCTL_TOKEN: await sign({ role: 'admin' }) }, ...options });
    const admin = async () => bearer(await sign({ role: 'operator' }));
    const post = async (route, body) => assert.ok((await c.queen.post(`/api/v1/${route}`, body, await admin())).status < 300, route);

    it('gives exit code 4 without a sufficient token', async () => {
        const token = ['--token', await sign({ role: 'read-only' })];
        assert.match((await finish(c, ['queues'], { code: 4 })).err, /--token/);
        await finish(c, ['queues', ...token]);
        await finish(c, ['dlq', 'replay', 'q', '-y', ...token], { code: 4 });
    });

    it('gives exit code 4 if --override or --end-lease lacks the admin role', async () => {
        const queue = unique(), token = ['--token', await sign({ role: 'read-write' })], cursor = [queue, '-g', 'g', '-p', 'Default', '-y'];
        await ctl(['configure', queue, 'protected=true']);
        await ctl(['push', queue], { input: '1' });
        await ctl(['pause', queue, '--override', ...token], { code: 4 });
        await c.queen.pop(queue, G, await admin());
        for (const command of [['end-lease'], ['dlq', 'add', '--end-lease']]) await ctl([...command, ...cursor, ...token], { code: 4 });
    });

    it('works in the tenant that --tenant or QUEENCTL_TENANT names', async () => {
        const queue = unique(), tenant = randomUUID();
        const env = { QUEENCTL_TOKEN: await sign({ role: 'admin' }), QUEENCTL_TENANT: tenant };
        await ctl(['push', queue, '--tenant', tenant], { input: '"mine"' });
        assert.match((await ctl(['tail', queue], { env })).out, /"mine"/);
        await ctl(['tail', queue], { code: 5 });
        await ctl(['tail', queue, '--tenant', randomUUID()], { env, code: 5 });
        for (const bad of ['acme', ' ']) assert.match((await ctl(['queues', '--tenant', bad], { code: 1 })).err, /UUID/);
    });

    it('replays an encrypted message with its headers, and explains maintenance', async () => {
        await post('configure', { queue: 'q', options: { encryptionEnabled: true } });
        await ctl(['push', 'q', '--items'], { input: '{"payload":"secret","headers":{"h":"v"}}' });
        await post('consumer-groups/g/queues/q/seek', { timestamp: '2020-01-01' });
        await ctl(['dlq', 'add', 'q', '-g', 'g', '-p', 'Default', '-y']);
        assert.match((await ctl(['dlq', 'list', '--json'])).out, /"isEncrypted":true/);
        await ctl(['dlq', 'replay', 'q', '--all-groups', '-y']);
        await post('system/maintenance/pop', { enabled: true });
        const [{ state, head }] = JSON.parse((await ctl(['why', 'q', '--json'])).out).partitions;
        assert.deepEqual([state, head.offset, head.data, head.headers], ['maintenance', 1, 'secret', { h: 'v' }]);
        await ctl(['dlq', 'add', 'q', '-g', 'g', '-p', 'Default', '-y']);
        await post('system/maintenance', { enabled: true });
        assert.match((await ctl(['dlq', 'replay', 'q', '-y'], { code: 3 })).err, /maintenance/);
    });

    it('deletes dead letters and traces, each at its own age', async () => {
        await addAgedRecords(c.instance, [1, 5, 9]);
        await until(async () => {
            const { deadLetters, traces } = await agedRecords(c.instance);
            return deadLetters.join() === '1,5' && traces.join() === '1';
        }, 'only the young rows are left');
    });

    it("work gets its tenant's earlier jobs, and outlasts a restart of the broker during a job", async (t) => {
        const queue = unique(), handler = await startHandler(t, ({ body }, response) => String(body) === '1' || response.end());
        const env = { QUEENCTL_TOKEN: await sign({ role: 'admin' }), QUEENCTL_TENANT: randomUUID() };
        for (const route of ['system/maintenance', 'system/maintenance/pop']) await post(route, { enabled: false });
        await finish(c, ['work', queue, '-g', 'g', '--concurrency', '3', '--token', await sign({ role: 'read-only' }), '--', 'true'], { code: 4 });
        await ctl(['push', queue], { input: '"of another tenant"' });
        await ctl(['configure', queue, 'encryptionEnabled=true'], { env });
        await ctl(['push', queue], { input: '1\n2', env });
        const worker = startWorker(t, c, queue, ['--post', handler.url], { env: { ...env, QUEENCTL_TOKEN: await sign({ role: 'read-write' }) } });
        await handler.called(1);
        await c.instance.down();
        handler.calls[0].response.end();
        await worker.says(/waiting for the broker/);
        await c.instance.up();
        assert.deepEqual((await worker.done(2)).map((report) => [report.outcome, report.ackError]), [['completed', undefined], ['completed', undefined]]);
        assert.deepEqual(handler.calls.map(({ body }) => String(body)), ['1', '2']);
    });
});
