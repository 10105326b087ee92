// The files of queenctl apply and push in the forms that editors and scripts give them.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { HOUR, ackOf, jobQueue, jobRoutes } from '../../lib/jobs.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { ENCODINGS } from './encodings.mjs';
import { finish, jsonLines, start } from './program.mjs';

describe('a typed file', { concurrency: 3 }, () => {
    const c = useQueen();
    /** @type {(args: string[], options?: object) => Promise<{ out: string, err: string }>} */
    const ctl = (args, options) => finish(c, args, options);
    /** @type {(queues: object, flags?: string[]) => Promise<string>} */
    const warnings = async (queues, flags = []) => {
        const { out } = await ctl(['apply', '-', '--json', ...flags], { input: JSON.stringify({ queues }), warns: true });
        return JSON.parse(out).warnings.map((/** @type {{ text: string }} */ warning) => warning.text).join('\n');
    };
    /** @type {(input: string | Buffer) => Promise<string>} */
    const refusal = async (input) => (await ctl(['apply', '-'], { input, code: 1 })).err;

    it('apply warns when an omitted option starts deleting messages or ends the jobs', async () => {
        const jobs = { profile: 'jobs' };
        /** @type {[object, object, RegExp | null][]} */
        const cases = [
            [{ ...jobs, completedRetentionSeconds: 0 }, jobs, /omits completedRetentionSeconds, .* deleting consumed messages after 604800 s/],
            [{ ...jobs, retentionEnabled: false }, jobs, /omits retentionEnabled, .*"retentionEnabled": false/],
            [{ ...jobs, retentionEnabled: false, retentionSeconds: 60 }, { ...jobs, retentionSeconds: 60 }, /retentionSeconds starts deleting messages, consumed or not, after 60 s/],
            [{}, jobs, /omits retentionEnabled/],
            [jobs, {}, /omits profile, which ends the job profile/],
            [{ leaseScope: 'message' }, {}, /omits leaseScope/],
            [jobs, { profile: 'none' }, null],
            [jobs, { ...jobs, leaseTime: 5 }, null],
            [{}, { retentionEnabled: true, retentionSeconds: 60 }, null],
        ];
        for (const [before, after, expected] of cases) {
            const queue = unique();
            assert.doesNotMatch(await warnings({ [queue]: { options: before } }), /omits/);
            for (const flags of [['--dry-run'], []]) {
                const text = await warnings({ [queue]: { options: after } }, flags);
                if (expected) assert.match(text, expected);
                else assert.doesNotMatch(text, /omits/);
            }
            assert.doesNotMatch(await warnings({ [queue]: { options: after } }), /omits/);
        }
    });

    it('apply warns about doubtful names, and uses them as they are', async () => {
        const names = { '${ENV}-mail': /variable/, '$ENV-mail': /variable/, '{{ env }}.mail': /variable/, '%ENV%-mail': /variable/, 'mail ': /white space/,
            'e\u00a0mail': /non-breaking/, 'e–mail': /dash/, '“mail”': /curly/, 'mail,sms': /comma/, '-mail': /empty variable/ };
        await c.queen.push('mail ', ['t']); // a file cannot create this one
        for (const [name, doubt] of Object.entries(names)) assert.match(await warnings({ [name]: {} }), doubt, name);
        assert.deepEqual(Object.keys(JSON.parse((await ctl(['export', '--', ...Object.keys(names)])).out).queues).sort(), Object.keys(names).sort());
        assert.match(await warnings({ '${ENV}-mail': {} }), /variable/);
        assert.equal(await warnings({ 'mail,sms': {}, Outer$Inner: {}, 'Bob’s 100% é': {}, '%C3%A9': {} }), '');
        const schedules = { '${KEY}': { cron: '@yearly', partition: '${PART}', payload: '${PAYLOAD}' } };
        assert.deepEqual((await warnings({ [unique()]: { options: { task: '${TASK}' }, schedules } })).match(/\$\{\w+\}/g), ['${TASK}', '${KEY}', '${PART}']);
    });

    it('apply names what has made a file invalid JSON', async () => {
        /** @type {(options: string) => string} */
        const file = (options) => `{"queues":{"q":{"options":{\n${options}\n}}}}`;
        for (const [input, cause] of Object.entries({
            'queues:\n  mail: {}\n': /YAML/, '# Our queues\r\n---\r\nqueues: {}': /YAML/, 'namespace: a': /YAML/, '[queues.mail]\nleaseTime = 5\n': /TOML/, '{\\rtf1 x}': /rich text/,
            [`# note\n${file('')}`]: /line 1 column 1; JSON has no comments/, [file('"ttl":1 // note')]: /line 2 column 9; JSON has no comments/, [file('/* note */')]: /comments/,
            [file('"ttl":1,')]: /line 3 column 1; JSON allows no trailing comma/, [file('"from":["orders", ]')]: /trailing comma/,
            [file('“ttl”:1')]: /curly quote/, [file('"task":"a”')]: /curly quote/, [file("'ttl':1")]: /single quotes/, [file('ttl:1')]: /needs double quotes/,
            [file('\u00a0"ttl":1')]: /non-breaking/, [file('"priority":−1')]: /dash/, [file('"ttl":${TTL}')]: /variable/, [file('"ttl":{{ ttl }}')]: /variable/,
            [file('"ttl":1,000')]: /thousands/, [file('"ttl":1_000')]: /thousands/, [file('"ttl":30s')]: /without a unit/, [file('"protected":True')]: /writes true/,
            [file('"ttl":NaN')]: /no NaN/, [`\`\`\`json\n${file('')}\n\`\`\``]: /Markdown/,
        })) assert.match(await refusal(input), cause, input);
        assert.match(await refusal(Buffer.from(file('"task":"é"'), 'latin1')), /save the text as UTF-8/);
        assert.doesNotMatch(await refusal(file('"task":"// a, }" "ttl":1')), /column \d+;/);
    });

    it('apply says how to write a number that it does not understand', async () => {
        for (const [option, value, advice] of [['retryDelay', 'soon', 'milliseconds, or a duration such as 90s'], ['ttl', '1M', 'seconds, or a duration'],
            ['ttl', '5ms', 'whole number of seconds'], ['retentionBytes', '5G', 'such as 5GB'], ['maxSize', '1,000', 'messages in digits alone, such as 30']]) {
            const text = await refusal(JSON.stringify({ queues: { q: { options: { [option]: value } } } }));
            assert.ok(new RegExp(`${advice}\\b`).test(text), text);
        }
    });

    it('apply and push read each encoding, and payloads keep their characters', async () => {
        const payload = '“é\u00a0😀\ufeff–${X}”';
        for (const encode of Object.values(ENCODINGS)) {
            const queue = unique(), queues = { [queue]: { options: {}, schedules: { s: { cron: '0 9 29 2 *', payload } } } };
            await ctl(['apply', '-'], { input: encode(`${JSON.stringify({ queues })}\r\n`) });
            assert.deepEqual(JSON.parse((await ctl(['export', queue])).out).queues, queues);
            /* The second write begins inside a character. */
            const push = start(c, ['push', queue]), bytes = encode(`1\r\n"${payload}"\r\n`), cut = encode('1\r\n"“é\u00a0').length + 3;
            push.child.stdin.write(bytes.subarray(0, cut));
            await until(async () => push.err !== '' || (await ctl(['tail', queue, '--json'])).out, 'the first line');
            push.child.stdin.end(bytes.subarray(cut));
            assert.equal((await push.ended).code, 0, push.err);
            assert.deepEqual(jsonLines((await ctl(['tail', queue, '--json'])).out).map((message) => message.payload), [1, payload]);
        }
        for (const input of [ENCODINGS.utf16le('"\ud83d"'), ENCODINGS.utf16le('12').subarray(0, -1)]) await ctl(['push', unique()], { input, code: 1 });
    });

    it('push names the cause at the place in the file', async () => {
        for (const [flags, input, cause] of [[[], '1\n  {"a":1,}', /line 2: .* column 10; JSON allows no trailing comma/], [[], '{"a":1}\r{"a":2}', /carriage return/],
            [['--items'], '[1,\n]', /line 2: JSON allows no trailing comma/], [['--items'], '[1,\n// note\n2]', /line 2: .*comments/]]) {
            assert.match((await ctl(['push', unique(), .../** @type {string[]} */ (flags)], { input, code: 1 })).err, /** @type {RegExp} */ (cause));
        }
    });

    it('push warns about the output of jobs, and copies each job with --items', async () => {
        const source = await jobQueue(c.queen, ['dead']);
        const [first] = (await c.queen.take(source, ['dead'], { consumerGroup: 'g', subscriptionMode: 'all' })).messages;
        await c.queen.ack(ackOf(first, 'dlq'));
        await ctl(['push', source, '--items'], { input: `{"transactionId":"later","payload":2,"delaySeconds":${HOUR}}` });
        await ctl(['push', source, '--items'], { input: '{"transactionId":"ready","payload":3,"headers":{"h":"v"}}' });
        const { out } = await ctl(['jobs', source, '--json']), one = (await ctl(['jobs', 'show', source, 'dead', '--json'])).out;
        for (const input of [out, one]) assert.match((await ctl(['push', unique()], { input, warns: true })).err, /warning: .*jobs.*--items/);
        for (const input of [out, JSON.stringify(JSON.parse(out), null, 2), JSON.stringify(JSON.parse(out).jobs)]) {
            const target = await jobQueue(c.queen, []);
            assert.match((await ctl(['push', target, '--items'], { input })).out, /Pushed 3,/);
            const copies = await Promise.all(['dead', 'later', 'ready'].map(async (id) => (await jobRoutes(c.queen, target).get(id)).json));
            assert.deepEqual(copies.map((job) => [job.state, job.data, job.headers?.h]), [['ready', first.data, undefined], ['ready', 2, undefined], ['ready', 3, 'v']]);
        }
        assert.match((await ctl(['push', unique(), '--items'], { input: one })).out, /Pushed 1,/);
        const page = (await ctl(['jobs', source, '--json', '--limit', '1'])).out;
        assert.match((await ctl(['push', unique(), '--items'], { input: page, warns: true })).err, /warning: .*one page/);
        for (const listing of ['timers', 'schedule']) {
            const input = (await ctl([listing, 'list', source, '--json'])).out;
            assert.match((await ctl(['push', unique()], { input, warns: true })).err, /warning: a listing/, input);
        }
    });
});
