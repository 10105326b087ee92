// queenctl push: the forms of its input, and a broker that has no room.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import { describe, it } from 'node:test';
import { deadLetters, upTo } from '../../lib/dead_letters.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { startRelay } from '../docs/relay.mjs';
import { finish, start } from './program.mjs';

const G = { consumerGroup: 'g', subscriptionMode: 'all' };
const BIG = '123456789012345678901234567890';
const pretty = (value) => JSON.stringify(value, null, 2);

describe('queenctl push', { concurrency: 4 }, () => {
    const c = useQueen();
    const ctl = (args, options) => finish(c, args, options);
    const pushItems = (queue, input, flags = [], options = {}) => ctl(['push', queue, '--items', ...flags], { input, ...options });
    const popAll = (queue, partition = 'Default') => c.queen.popPartition(queue, partition, { ...G, consumerGroup: unique(), batch: 5000 });
    const stored = async (queue, field = 'data', partition = undefined) => (await popAll(queue, partition)).json.messages.map((m) => m[field]);

    it('--delay and --at make timers, unless an item has its own delay', async () => {
        const queue = unique();
        await pushItems(queue, '{"transactionId":"flag","payload":1} {"transactionId":"own","payload":2,"delaySeconds":600}', ['--delay', '2h']);
        await ctl(['push', queue, '--at', '+3h', '--id-prefix', 'at'], { input: '3' });
        const hours = async (key) => Math.round((Date.parse((await c.queen.get(`/api/v1/timers/${queue}/${key}`)).json.deliverAt) - Date.now()) / 3600000);
        assert.deepEqual(await Promise.all(['own', 'flag', 'at1'].map(hours)), [0, 2, 3]);
        assert.match((await ctl(['push', queue, '--at', '+1h', '--delay', '1'], { input: '1', code: 2 })).err, /not both/);
    });

    it('without --items stores each line whole, and names the flag once', async () => {
        const source = unique();
        await deadLetters(c.queen, source, ['a']);
        const lines = ['[{"order":1},{"order":2}]', '{"partition":"eu","payload":1}',
            (await ctl(['dlq', 'list', source, '--json'])).out.trim(), (await ctl(['tail', source, '--json'])).out.trim()];
        for (const line of lines) {
            const queue = unique();
            const { err } = await ctl(['push', queue], { input: `${line}\n${line}`, warns: true });
            assert.match(err, /^queenctl: warning: .*--items\n$/);
            assert.deepEqual(await stored(queue), [JSON.parse(line), JSON.parse(line)]);
        }
        assert.match((await ctl(['push', unique()], { input: '[1,2]' })).err, /one message.*--items/);
        const ordinary = '{"items":[{"sku":1}]}\n{"messages":["hello"]}\n{"event":"paid","payload":1}\n{"partition":3}';
        assert.doesNotMatch((await ctl(['push', unique()], { input: ordinary })).err, /--items/);
        for (const value of [{ order: 1 }, [1]])
            assert.match((await ctl(['push', unique()], { input: pretty(value), code: 1 })).err, /line 1: .*pretty-printed.*--items/);
    });

    it('--items reads items and bare payloads in every layout, byte for byte', async () => {
        const payloads = [`{"n":${BIG},"s":"]},{\\"\\\\","n":1.50}`, '[[],{}]', 'null'];
        const items = payloads.map((payload) => `{"payload":${payload}}`);
        const spread = items.map((item) => `{\r\n\t${item.slice(1, -1)}\r\n}`);
        for (const input of [items.join('\n'), `[${items}]`, `\ufeff[\r\n${spread.join(',\r\n')}\r\n]\r\n`, spread.join('\n'),
            `[${items[0]}]\n\ufeff[]\n[${items.slice(1)}]`, `{"items":[${items}]}`, `[${payloads}]`]) {
            const queue = unique();
            await pushItems(queue, input);
            const answer = await popAll(queue);
            assert.equal(answer.json.messages.length, 3, input);
            assert.deepEqual(payloads.filter((payload) => !answer.text.includes(`"data":${payload},`)), [], input);
        }
        const queue = unique();
        assert.match((await pushItems(queue, pretty({ order: 1 }))).err, /each is pushed as a payload/);
        assert.deepEqual(await stored(queue), [{ order: 1 }]);
    });

    it('--items stops at what it would have to guess, and at a cut file', async () => {
        for (const [input, message] of [
            ['[{"payload":1},{"paylod":2}]', /line 1 \(item 2\): this value has no payload[^]*--from-line 1 --from-item 2/],
            ['[1,{"payload":2}]', /item 2\): this value looks like a push item/],
            ['{"payload":1}\n{"order":2}', /line 2: .*must have a payload/],
            ['{"payload":1}\n{"payload":2,"queue":"other"}', /line 2: .*queue "other"/],
            ['[1 2]', /item 2\): expected ',' or '\]' at column 4/],
            ['[1,,2]', /item 2\): .* at column 4/],
            ['[1,]', /item 2\): .* at column 4/],
            ['[1,\n"order": 2}]', /line 2: .* at column 8/],
            ['[{"payload":1},\n', /ends inside the array that begins on line 1/],
            ['[{"payload":1},{"payload":tru}]', /line 1 \(item 2\): .* at column 30/],
            ['{"payload":1}\n{\n"payload": 2,\n}', /line 2: .* at line 4 column 1/],
            ['{"payload":1}\n{"payload":2\n{"payload":3}', /line 2: .*end of the text at column 13/],
        ]) {
            const queue = unique();
            assert.match((await pushItems(queue, input, [], { code: 1 })).err, message);
            assert.deepEqual(await stored(queue), [1]);
        }
    });

    it('null fields take --partition and --id-prefix', async () => {
        const queue = unique(), input = '{"queue":null,"partition":null,"transactionId":null,"headers":null,"payload":1}';
        await pushItems(queue, input, ['-p', 'eu', '--id-prefix', 'run-']);
        assert.deepEqual(await stored(queue, 'transactionId', 'eu'), ['run-1']);
    });

    it('gives an item the same id wherever a run starts', async () => {
        const items = upTo(4).map((payload) => ({ payload }));
        const broken = ['[INFO] export', '{"payload":', '{"payload":"cut', '{"payload":4}'].join('\n');
        for (const [input, from, ids] of [
            [JSON.stringify(items), ['--from-item', '3'], ['r1.3', 'r1.4', 'r1', 'r1.2']],
            [pretty(items), ['--from-line', '8'], ['r8', 'r11', 'r2', 'r5']],
            [pretty({ items }), ['--from-line', '1', '--from-item', '4'], ['r1.4', 'r1', 'r1.2', 'r1.3']],
        ]) {
            const queue = unique();
            await pushItems(queue, input, ['--id-prefix', 'r', ...from]);
            await pushItems(queue, input, ['--id-prefix', 'r']);
            assert.deepEqual(await stored(queue, 'transactionId'), ids);
        }
        const queue = unique();
        await pushItems(queue, broken, ['--id-prefix', 'r', '--from-line', '4']);
        assert.deepEqual(await stored(queue, 'transactionId'), ['r4']);
        assert.match((await pushItems(queue, pretty({ items }), ['--from-line', '5'], { code: 1 })).err, /points into this list/);
        assert.match((await pushItems(queue, JSON.stringify(items), ['--from-line', '3'])).err, /no item begins/);
    });

    it('copies the output of tail, and says when the ids make it duplicates', async () => {
        const [source, target] = [unique(), unique()];
        await pushItems(source, `{"partition":"eu","transactionId":"t","headers":{"h":"v"},"payload":${BIG}}`);
        const { out } = await ctl(['tail', source, '--json']);
        await pushItems(target, out);
        const withoutTime = (text) => text.replace(/"ts":"[^"]*"/, '');
        assert.equal(withoutTime((await ctl(['tail', target, '--json'])).out), withoutTime(out));
        assert.match((await pushItems(source, out, [], { warns: true })).err, /not stored.*dedup window: 1; --new-ids/);
        await pushItems(source, out, ['--new-ids', '--id-prefix', 'again-']);
        assert.deepEqual(await stored(source, 'transactionId', 'eu'), ['t', 'again-1']);
    });

    it('pushes a listing of dead letters oldest first, also into its own queue', async () => {
        const [source, target] = [unique(), unique()], ids = ['a', 'b', 'c'];
        await deadLetters(c.queen, source, ids, { partition: 'eu' });
        const { out } = await ctl(['dlq', 'list', source, '--json']), listing = JSON.parse(out);
        await pushItems(target, pretty(listing));
        assert.deepEqual(await stored(target, 'transactionId', 'eu'), ids);
        assert.match((await pushItems(source, out)).err, /stay listed[^]*dlq:ID/);
        assert.match((await pushItems(source, out, [], { warns: true })).out, /Pushed 0, skipped 3/);
        assert.deepEqual((await stored(source, 'data', 'eu')).map((data) => data.t), [...ids, ...ids]);

        const page = JSON.stringify({ ...listing, messages: listing.messages.slice(0, 2) });
        assert.match((await pushItems(unique(), page, [], { warns: true })).err, /warning: .*one page, with 2 of 3/);
        assert.match((await pushItems(unique(), JSON.stringify(listing.messages), [], { warns: true })).err, /warning: .*newest first/);
        Object.assign(listing.messages[1], { data: null, decryptionError: 'no key' });
        const refused = await pushItems(unique(), JSON.stringify(listing), [], { code: 1 });
        assert.match(refused.out + refused.err, /Pushed 1,[^]*item 2\): .*no key/);
    });

    it('keeps the order of the hits of a search, or says how to', async () => {
        const source = unique(), ids = ['a', 'b', 'c'];
        for (const partition of ['Default', 'later']) await c.queen.push(source, ids, partition);
        const { out } = await ctl(['search', source, '--text', 't', '--json']);
        assert.match((await pushItems(unique(), out, [], { warns: true })).err, /warning: .*newest first; tac/);
        const step = await c.queen.get(`/api/v1/messages/search?queue=${source}&text=t`);
        for (const input of [out.split('\n').reverse().join('\n'), step.text]) {
            const target = unique();
            await pushItems(target, input);
            assert.deepEqual(await stored(target, 'transactionId'), ids);
        }
    });

    it('streams an array that is far larger than its memory', async (t) => {
        const queue = unique(), skipped = 64 * 1024;
        const push = start(c, ['push', queue, '--items', '--from-item', `${skipped + 1}`]);
        t.after(() => push.child.kill());
        const megabyte = `${JSON.stringify({ payload: 'x'.repeat(1009) })},`.repeat(1024);
        push.child.stdin.write('[');
        for (let i = 0; i < skipped / 1024; i++) if (!push.child.stdin.write(megabyte)) await once(push.child.stdin, 'drain');
        push.child.stdin.write('{"payload":"last"}');
        await until(async () => (await popAll(queue)).status === 200, 'the item arrives before the array ends', 60000);
        const peakKb = Number(/VmHWM:\s*(\d+)/.exec(fs.readFileSync(`/proc/${push.child.pid}/status`, 'utf8'))[1]);
        assert.ok(peakKb < 40 * 1024, `${peakKb} kB`);
        push.child.stdin.end(']');
        assert.equal((await push.ended).code, 0, push.err);
    });

    const limited = async (maxSize) => {
        const queue = unique();
        await c.queen.configure(queue, { maxSize });
        return queue;
    };

    it('waits for a full queue, also with more lines than it can ever hold', async (t) => {
        const queue = await limited(10), push = start(c, ['push', queue]), received = [];
        t.after(() => push.child.kill());
        push.child.stdin.end(upTo(21).join('\n') + '\n');
        await until(() => /queue is full.*429.*waiting/.test(push.err), () => `the note: ${push.err}`, 60000);
        await until(async () => {
            const answer = await c.queen.pop(queue, { ...G, batch: 100, autoAck: true });
            if (answer.status === 200) received.push(...answer.json.messages.map((m) => m.data));
            return received.length >= 21;
        }, 'all messages', 60000);
        assert.deepEqual([(await push.ended).code, push.out, received], [0, 'Pushed 21, skipped 0 as duplicates.\n', upTo(21)]);
    });

    it('gives up on a full queue after 30 s', async (t) => {
        const queue = await limited(2);
        const push = start(c, ['push', queue], { env: { LD_PRELOAD: '/usr/$LIB/faketime/libfaketime.so.1', FAKETIME: '+0 x15' } });
        t.after(() => push.child.kill('SIGKILL'));
        push.child.stdin.end('1\n2\n3\n');
        await until(() => push.child.exitCode !== null, 'it gives up', 15000);
        assert.equal((await push.ended).code, 3);
        assert.match(push.err, /waiting[^]*full[^]*--from-line 3/);
    });

    it('says where to continue after --max-wait or an interrupt', async (t) => {
        const queue = await limited(2);
        assert.match((await ctl(['push', queue, '--max-wait', '0'], { input: '1\n2\n3\n4\n', code: 3 })).err, /full[^]*--from-line 3/);
        const url = await startRelay(t, c.instance.url, (_, response) => response.writeHead(429, { 'Retry-After': '3600' }).end('{}'));
        assert.doesNotMatch((await ctl(['push', queue, '--url', url, '--max-wait', '3599'], { input: '3\n', code: 3 })).err, /waiting/);
        const push = start(c, ['push', queue, '--url', url]);
        t.after(() => push.child.kill('SIGKILL'));
        push.child.stdin.end('3\n');
        await until(() => push.err.includes('waiting'), 'the note', 60000);
        push.child.kill('SIGINT');
        await push.ended;
        assert.match(`${push.child.signalCode} ${push.err}`, /^SIGINT [^]*interrupted[^]*--from-line 1\n/);
    });

    it('resumes exactly after an interrupt during a request', async (t) => {
        const queue = unique(), input = JSON.stringify(upTo(1500));
        // The signal comes when the answer is at hand, so that a slow broker cannot make push give up.
        const url = await startRelay(t, c.instance.url, (_, response, forward) => {
            forward(async (reply) => {
                const body = Buffer.concat(await reply.toArray());
                push.child.kill('SIGTERM');
                response.writeHead(reply.statusCode, reply.headers).end(body);
            });
            return true;
        });
        const push = start(c, ['push', queue, '--items', '--url', url]);
        push.child.stdin.end(input);
        await push.ended;
        assert.equal(push.child.signalCode, 'SIGTERM');
        const resume = /continue with (.*)/.exec(push.err);
        assert.ok(resume, push.err);
        await pushItems(queue, input, resume[1].split(' '));
        assert.deepEqual(await stored(queue), upTo(1500));
    });

    it('resumes behind a pretty-printed list that was pushed whole', async (t) => {
        const queue = unique(), input = pretty({ items: [{ payload: 1 }] }), push = start(c, ['push', queue, '--items']);
        t.after(() => push.child.kill('SIGKILL'));
        push.child.stdin.write(input);
        await until(async () => (await popAll(queue)).status === 200, 'the item', 60000);
        push.child.kill('SIGINT');
        await pushItems(queue, `${input}\n{"payload":2}`, /continue with (.*)/.exec((await push.ended).err)[1].split(' '));
        assert.deepEqual(await stored(queue), [1, 2]);
    });

    it('stores no half line after an interrupt, and never resumes before --from-line', async (t) => {
        for (const [from, input, expected] of [[1, '1\n2', 2], [900000, '1\n'.repeat(500000), 900000]]) {
            const queue = unique(), push = start(c, ['push', queue, '--from-line', `${from}`]);
            t.after(() => push.child.kill('SIGKILL'));
            await new Promise((resolve) => push.child.stdin.write(input, resolve));
            if (from === 1) await until(async () => (await popAll(queue)).status === 200, 'the first line', 60000);
            push.child.kill('SIGINT');
            assert.match((await push.ended).err, new RegExp(`--from-line ${expected}\n`));
            if (from === 1) assert.deepEqual(await stored(queue), [1]);
        }
    });
});
