// The handlers of queenctl work: secrets, connections, errors, processes and deploys.
import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import fs from 'node:fs';
import { describe, it } from 'node:test';
import { scratchDirectory } from '../../deploy/lib/setup.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { finish, start } from './program.mjs';
import { startHandler, startWorker } from './worker.mjs';

describe('the handlers of queenctl work', { concurrency: 3 }, () => {
    const c = useQueen();
    const work = (t, queue, args, options) => startWorker(t, c, queue, args, options);
    const shell = (script, ...args) => ['--', 'sh', '-c', script, ...args];
    const letters = async (queue) => Object.fromEntries((await c.queen.dlq({ queue })).json.messages.map((m) => [m.transactionId, m.errorMessage]));
    const push = (queue, ids) => c.queen.pushItems(ids.map((id) => ({ queue, partition: id, transactionId: id, payload: { id } })));
    const jobs = async (ids, retryLimit = 0) => {
        const queue = unique();
        await c.queen.configure(queue, { retryLimit });
        await push(queue, ids);
        return queue;
    };
    const scratch = (t) => {
        const dir = fs.realpathSync(scratchDirectory());
        t.after(() => fs.rmSync(dir, { recursive: true }));
        return dir;
    };
    const firstOutcomes = (worker, count) => until(() => {
        const first = worker.reports().filter((r) => r.deliveryAttempt === 1);
        return first.length === count && Object.fromEntries(first.map((r) => [r.transactionId, `${r.outcome} ${r.delaySeconds ?? ''}`.trim()]));
    }, () => worker.out + worker.err);
    const exists = (pid) => fs.existsSync(`/proc/${pid}`);

    it('hides the password and the query of the URL, whatever the answer repeats', async (t) => {
        const replies = {
            relative: () => [302, { Location: '/login?next=1' }],
            fragment: () => [302, { Location: '#top' }],
            echo: ({ url, headers }) => [404, {}, `${url} ${encodeURIComponent(url)} ${headers.authorization} private@1 private\\/2 line 1`],
            cut: () => [500, {}, `${'.'.repeat(992)}private@1${' private@1'.repeat(9000)}`],
        };
        const queue = await jobs(Object.keys(replies)), handler = await startHandler(t, (call, response) => {
            const [status, headers, body] = replies[call.id](call);
            response.writeHead(status, headers).end(body);
        });
        const worker = work(t, queue, ['--post', `${handler.url.replace('//', '//user:private%401@')}?v=1&key=private%2F2`]);
        await worker.done(4);
        const errors = await letters(queue);
        assert.doesNotMatch(JSON.stringify(errors) + worker.out + worker.err, /priv/);
        assert.equal(errors.relative, `HTTP 302, a redirect to http://127.0.0.1:${handler.port}/login that is not followed`);
        assert.equal(errors.echo, 'HTTP 404: /jobs?*** %2Fjobs%3F*** Basic *** *** *** line 1');
        await worker.says(/requests are not signed/);
    });

    it('sends each --header, and hides its value', async (t) => {
        const file = `${scratch(t)}/header`, queue = await jobs(['a']);
        fs.writeFileSync(file, 'Authorization: Bearer private1\r\n');
        const handler = await startHandler(t, (_, response) => response.writeHead(401).end('bad private1 or private2'));
        await work(t, queue, ['--post', handler.url, '--header', `@${file}`, '--header', 'Cookie:a=private2; b=1', '--header', 'content-type: text/plain']).done(1);
        assert.deepEqual(['authorization', 'cookie', 'content-type'].map((name) => handler.calls[0].headers[name]), ['Bearer private1', 'a=private2; b=1', 'text/plain']);
        assert.deepEqual(await letters(queue), { a: 'HTTP 401: bad *** or ***' });
    });

    it('signs with several secrets, and warns of those that a library would read differently', async (t) => {
        const dir = scratch(t), handler = await startHandler(t);
        const files = { two: `whsec_${btoa('old')}\r\nwhsec_${btoa('new')}\r\n`, plain: 'private', quoted: '"private"', marked: '\ufeffwhsec_private' };
        for (const [name, text] of Object.entries(files)) fs.writeFileSync(`${dir}/${name}`, text);
        const worker = work(t, await jobs(['a']), ['--post', handler.url, ...Object.keys(files).flatMap((name) => ['--secret-file', `${dir}/${name}`])]);
        await worker.says(/plain does not start with whsec_.*quoted has quotes.*marked has a byte order mark.*signed with 5 secrets/s);
        const [{ headers, body }] = await handler.called(1);
        const sign = (key) => `v1,${createHmac('sha256', key).update(`${headers['webhook-id']}.${headers['webhook-timestamp']}.${body}`).digest('base64')}`;
        assert.equal(headers['webhook-signature'], ['old', 'new', files.plain, files.quoted, files.marked].map(sign).join(' '));
        assert.doesNotMatch(worker.err, /private|\/two/);
    });

    it('reuses a connection, spends no retry if it is reset, and closes it when idle', async (t) => {
        const queue = await jobs(['first']), sockets = new Set();
        let reset, pushed = 0;
        const handler = await startHandler(t, ({ id }, response) => {
            if (reset === undefined && sockets.has(response.socket)) {
                reset = id;
                response.socket.resetAndDestroy();
                return;
            }
            response.socket.server.keepAliveTimeout = 0;
            sockets.add(response.socket);
            response.end();
        });
        const worker = work(t, queue, ['--post', handler.url]);
        await until(async () => reset ?? !await push(queue, [`j${++pushed}`, `j${++pushed}`]), 'a second request on one connection');
        await until(() => worker.reports().filter((r) => r.outcome === 'completed').length === pushed + 1, () => worker.out);
        assert.deepEqual(handler.calls.filter(({ id }) => id === reset).map(({ headers }) => headers['queen-job-attempt']), ['1', '2']);
        await worker.says(/closed a kept connection/);
        await until(() => [...sockets].every((socket) => socket.destroyed), 'the connections end');
    });

    it('takes statuses for --dead-on and --later-on, and prefers the narrower range', async (t) => {
        const queue = await jobs(['404', '409', '423', '429', '500', '501'], 1);
        const handler = await startHandler(t, ({ id, headers }, response) => {
            response.writeHead(headers['queen-job-attempt'] === '1' ? Number(id) : 200, { 423: { 'Retry-After': '50' }, 429: { 'Retry-After': '1' } }[id]).end();
        });
        const worker = work(t, queue, ['--post', handler.url, '--dead-on', '400-499,501', '--later-on', '409, 423', '--later-on', '501-599']);
        assert.deepEqual(await firstOutcomes(worker, 6), { 404: 'dead', 409: 'postponed 1', 423: 'postponed 50', 429: 'postponed 1', 500: 'failed', 501: 'dead' });
        assert.deepEqual(await letters(queue), { 404: 'HTTP 404', 501: 'HTTP 501' });
    });

    it('lets no range in --dead-on turn an outage into dead letters', async (t) => {
        const handler = await startHandler(t, ({ id }, response) => response.writeHead(Number(id)).end());
        const worker = work(t, await jobs(['502', '504']), ['--post', handler.url, '--dead-on', '500-599,504']);
        const outcomes = await firstOutcomes(worker, 2);
        assert.match(`${outcomes[502]}, ${outcomes[504]}`, /^returned.*, dead$/);
    });

    it('hides a key that is sent as the user, and no word that only contains a secret', async (t) => {
        const queue = await jobs(['a']), handler = await startHandler(t, (_, response) => response.writeHead(401).end('privatekey: bad XML in email'));
        await work(t, queue, ['--post', `${handler.url.replace('//', '//privatekey:X@')}?queue=mail`]).done(1);
        assert.deepEqual(await letters(queue), { a: 'HTTP 401: ***: bad XML in email' });
    });

    it('takes exit codes for --dead-on and --later-on', async (t) => {
        const worker = work(t, await jobs(['0', '1', '65', '75'], 1), ['--dead-on', '64-78', '--later-on', '75', ...shell('exit $QUEEN_JOB_TRANSACTION_ID')]);
        assert.deepEqual(await firstOutcomes(worker, 4), { 0: 'completed', 1: 'failed', 65: 'dead', 75: 'postponed 1' });
    });

    it('refuses wrong codes and headers', async (t) => {
        const post = ['--post', (await startHandler(t)).url.replace('//', '//user:private@')];
        for (const [args, message] of [
            ...['200', '4xx', '499-400', '400,'].map((list) => [[...post, '--dead-on', list], /--dead-on must list HTTP statuses from 300 to 599/]),
            [['--later-on', '429', '--', 'true'], /--later-on must list exit codes from 1 to 255/],
            [[...post, '--dead-on', '409', '--later-on', '409'], /both name 409/],
            [[...post, '--header', 'Bearer private'], /must be 'Name: value'/],
            [[...post, '--header', 'A: private\r\nB: 1'], /--header A must be one line/],
            [[...post, '--header', 'queen-job-id: private'], /cannot set queen-job-id/],
            [[...post, '--header', 'Authorization: private'], /either --header Authorization or a user/],
            [['--header', 'A: private', '--', 'true'], /--header needs --post/],
        ]) {
            const { err } = await finish(c, ['work', 'q', '-g', 'g', ...args], { code: 2 });
            assert.match(err, message);
            assert.doesNotMatch(err, /private/);
        }
    });

    it('keeps the end of long output, and groups dead letters by exception and exit code', async (t) => {
        const python = (last) => `starting\nTraceback (most recent call last):\n${'  File "é.py", line 2, in f\n    f()\n'.repeat(3000)}${last}\n`;
        const frames = '\tat a.B.run(B.java:1)\n'.repeat(100), dir = scratch(t);
        const outputs = {
            key1: python('KeyError: 17'),
            key2: python('KeyError: 4711'),
            own: python('shop.Declined: no funds'),
            node: "/a.js:1\nthrow new Gone('user 7');\n^\n\nGone: user 7\n    at f (/a.js:1:7)\n\nNode.js v20.1.0\n",
            php: 'PHP Warning:  odd\nPHP Fatal error:  Uncaught TypeError: no in /a.php:3\nStack trace:\n#0 {main}\n  thrown in /a.php on line 3\n',
            java: `Exception in thread "main" java.lang.RuntimeException: job\n${frames}Caused by: java.io.IOException: full\n${frames}`,
            ruby: "starting\na.rb:1:in `f': no user (KeyError)\n\tfrom a.rb:2:in `<main>'\n",
            group: '  + Exception Group Traceback (most recent call last):\n  | ExceptionGroup: errors (1 sub-exception)\n  +-+--- 1 ---\n    | OSError: full\n    +---\n',
            summary: 'connection refused\nErrors: 0\n',
            page: '<html>\r\n<head><title>Bad Gateway</title></head>\r\n</html>\r\n',
            other: '',
        };
        for (const [id, text] of Object.entries(outputs)) fs.writeFileSync(`${dir}/${id}`, text);
        const queue = await jobs(Object.keys(outputs));
        await work(t, queue, shell('cat "$0/$QUEEN_JOB_TRANSACTION_ID" >&2; echo out; [ $QUEEN_JOB_TRANSACTION_ID = other ] && exit 2', dir)).done(11);
        assert.match((await letters(queue)).key1, /^exit code 1: KeyError: 17\nstarting\n[^\ufffd]*\n\[\.\.\.\]\n[^\ufffd]*\nKeyError: 17$/);
        const { reasons } = (await c.queen.get(`/api/v1/dlq/reasons?queue=${queue}&groupBy=cause`)).json;
        assert.deepEqual(Object.fromEntries(reasons.map(({ cause, count }) => [cause, count])), {
            'exit code 1: KeyError: <*>': 2,
            'exit code 1: shop.Declined: no funds': 1,
            'exit code 1: Gone: user <*>': 1,
            'exit code 1: PHP Fatal error:  Uncaught TypeError: no in /a.php:<*>': 1,
            'exit code 1: Caused by: java.io.IOException: full': 1,
            "exit code 1: a.rb:<*>:in `f': no user (KeyError)": 1,
            'exit code 1: OSError: full': 1,
            'exit code 1: connection refused': 1,
            'exit code 1: Bad Gateway': 1,
            'exit code 2: out': 1,
        });
    });

    it('adopts and reaps what a command leaves behind', async (t) => {
        const worker = work(t, await jobs(['a']), shell('sleep 90 & echo pid $!'));
        const [, pid] = await worker.says(/pid (\d+)\n/);
        await worker.done(1);
        const status = fs.readFileSync(`/proc/${pid}/status`, 'utf8');
        process.kill(Number(pid));
        assert.match(status, new RegExp(`^PPid:\t${worker.child.pid}$`, 'm'));
        await until(() => !exists(pid), 'no zombie is left');
    });

    it('ends descendants in other sessions with their job, but not those of another job', async (t) => {
        const queue = await jobs(['kept']), child = 'trap "" TERM; echo pid $$; exec sleep 90 >&- 2>&-';
        const worker = work(t, queue, shell('(setsid sh -c "$0" &) | cat; [ $QUEEN_JOB_TRANSACTION_ID = kept ] || { env -i setsid sh -c "$0" & wait; }', child));
        await worker.done(1);
        await push(queue, ['ended']);
        const [, kept, ...ended] = await worker.says(/pid (\d+)\n.*pid (\d+)\n.*pid (\d+)\n/s);
        t.after(() => process.kill(Number(kept), 'SIGKILL'));
        await worker.abort();
        const isRunning = (pid) => fs.promises.readFile(`/proc/${pid}/stat`, 'utf8').then((text) => !/\) Z /.test(text), () => false);
        for (const pid of ended) await until(async () => !await isRunning(pid), 'the descendant ends');
        assert.ok(await isRunning(kept));
    });

    it('lets a job finish on SIGQUIT', async (t) => {
        const handler = await startHandler(t, () => {}), worker = work(t, await jobs(['a']), ['--post', handler.url]);
        const [{ response }] = await handler.called(1);
        worker.child.kill('SIGQUIT');
        await worker.says(/stopping when/);
        response.end();
        assert.deepEqual([(await worker.ended).code, await worker.outcomes(1)], [0, ['a completed']]);
    });

    it('keeps the lines of parallel jobs apart', async (t) => {
        const script = `id=$QUEEN_JOB_TRANSACTION_ID; head -c 300000 /dev/zero | tr '\\0' $id; touch "$0/$id"
            until [ -e "$0/a" ] && [ -e "$0/b" ]; do sleep 0.05; done; printf '\\nend'`;
        const worker = work(t, await jobs(['a', 'b']), ['--concurrency', '2', ...shell(script, scratch(t))], { json: false });
        await until(() => worker.out.match(/end/g)?.length === 2, 'both outputs');
        assert.deepEqual(worker.out.trim().split('\n').map((line) => `${[...new Set(line)].join('')} ${line.length}`).sort(), ['a 300000', 'b 300000', 'end 3', 'end 3']);
    });

    it('says why a command cannot start', async (t) => {
        const dir = scratch(t);
        await Promise.all([
            ['#!/no/python\n', /its interpreter \/no\/python: No such file/],
            ['#!/usr/bin/env no-python\n', /its interpreter no-python: No such file/],
            ['#!/bin/sh\r\n', /ends in CRLF/],
            ['#!/usr/bin/env sh\r\n', /ends in CRLF/],
            ['\ufeff#!/bin/sh\n', /byte order mark/],
            ['#!/bin/sh\n', /chmod \+x/, 0o644],
        ].map(async ([text, message, mode = 0o755], i) => {
            fs.writeFileSync(`${dir}/${i}`, text, { mode });
            const queue = await jobs(['a']), worker = work(t, queue, ['--', `${dir}/${i}`]);
            await worker.says(message);
            worker.child.kill('SIGKILL');
            assert.deepEqual(await letters(queue), {});
        }));
    });

    it('follows a deploy by symbolic link, or warns that it cannot', async (t) => {
        const dir = scratch(t), queue = await jobs(['a']);
        const deploy = (name) => {
            fs.mkdirSync(`${dir}/${name}`);
            fs.writeFileSync(`${dir}/${name}/run`, `#!/bin/sh\necho ${name} "$(pwd -P)"`, { mode: 0o755 });
            fs.symlinkSync(name, `${dir}/next`);
            fs.renameSync(`${dir}/next`, `${dir}/current`);
        };
        const workThere = (name, wrapper) => {
            const worker = start(c, ['-c', `cd "$0/current" && exec ${wrapper} queenctl work ${name} -g g -- ./run`, dir], { program: 'sh' });
            t.after(() => worker.child.kill('SIGKILL'));
            return worker;
        };
        deploy('old');
        const worker = workThere(queue, '');
        await until(() => worker.out !== '', () => worker.err);
        deploy('new');
        await push(queue, ['b']);
        await until(() => worker.out.split('\n').length === 3, () => worker.err);
        assert.equal(worker.out, `old ${dir}/old\nnew ${dir}/new\n`);
        const service = workThere(unique(), 'env -u PWD');
        await until(() => service.err.includes(`jobs start in ${dir}/new; if you deploy by symbolic link, set PWD`), () => service.err);
    });
});
