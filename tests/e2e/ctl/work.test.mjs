// queenctl work, with URLs and commands as handlers.
import assert from 'node:assert/strict';
import { createHmac, randomUUID } from 'node:crypto';
import fs from 'node:fs';
import https from 'node:https';
import { describe, it } from 'node:test';
import { makeCertificate, scratchDirectory } from '../../deploy/lib/setup.mjs';
import { freePort } from '../../lib/instance.mjs';
import { deleteCursors, storedCursors } from '../../lib/internals/cursors.mjs';
import { countJobRows, jobIds } from '../../lib/jobs.mjs';
import { blocksOf } from '../../lib/markdown.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { answer, hangUp, loseAnswer, routeOf, startRelay } from '../docs/relay.mjs';
import { startPhpSite } from './php_site.mjs';
import { crash, finish, PATH, start } from './program.mjs';
import { startHandler, startWorker } from './worker.mjs';

const PAYLOAD = '{ "n":12345678901234567890123, "n": 1.0,\n"text":"\\u0041é\\u0000" }';
const AWKWARD_ID = ' a\r\nX-Evil: 1\0é 100% $(touch x); ';

describe('queenctl work', { concurrency: 3 }, () => {
    const c = useQueen();
    const work = (t, queue, args, options) => startWorker(t, c, queue, args, options);
    const shell = (script, ...args) => ['--', 'sh', '-c', script, ...args];
    const pending = async (queue) => (await c.queen.get(`/api/v1/resources/queues/${queue}/depth?group=g`)).json.pending;
    const letters = async (queue) => Object.fromEntries((await c.queen.dlq({ queue })).json.messages.map((m) => [m.transactionId, m.errorMessage]));
    const pushRaw = async (item, payload) => {
        const pushed = await c.queen.post('/api/v1/push', `{"items":[${JSON.stringify(item).slice(0, -1)},"payload":${payload}}]}`);
        assert.equal(pushed.status, 201, pushed.text);
        return pushed.json[0].message_id;
    };
    /* A new queue with each job in a partition of its own. */
    const jobs = async (ids, options) => {
        const queue = unique();
        if (options) await c.queen.configure(queue, options);
        await c.queen.pushItems(ids.map((id) => ({ queue, partition: id, transactionId: id, payload: { id } })));
        return queue;
    };
    const scratch = (t) => {
        const dir = scratchDirectory();
        t.after(() => fs.rmSync(dir, { recursive: true }));
        return dir;
    };
    const isRunning = (pid) => {
        try {
            return !/\) Z /.test(fs.readFileSync(`/proc/${pid}/stat`, 'utf8'));
        } catch {
            return false;
        }
    };
    /* A relay that notes each request's route in `routes`. */
    const relay = async (t, intercept = () => false) => {
        const routes = [];
        const url = await startRelay(t, c.instance.url, (request, response, forward) => {
            routes.push(routeOf(request));
            return intercept(request, response, forward);
        });
        return { args: ['--url', url], count: (route) => routes.filter((each) => each === route).length };
    };

    describe('with a URL', { concurrency: 3 }, () => {
        it('posts the payload unchanged, with ids and headers that cannot break the request, and past any proxy', async (t) => {
            const queue = unique(), traceId = randomUUID(), handler = await startHandler(t), proxy = await startHandler(t);
            const id = await pushRaw({ queue, partition: 'é/1', transactionId: AWKWARD_ID, traceId, headers: { 'x.y_z': 'a\nb', 'empty': '' } }, PAYLOAD);
            await pushRaw({ queue, partition: 'é/1', headers: { 'a.b': '1', 'a_b': '2' } }, 'null');
            const env = { http_proxy: proxy.url, ALL_PROXY: proxy.url, no_proxy: 'localhost', QUEENCTL_URL: `http://localhost:${c.instance.port}`, QUEENCTL_TOKEN: 'private' };
            await work(t, queue, ['--post', `${handler.url}?a=1`], { env }).done(2);
            const [{ method, url, body, headers }, second] = handler.calls;
            assert.deepEqual([method, url, String(body), headers['content-type']], ['POST', '/jobs?a=1', PAYLOAD, 'application/json']);
            const { 'created-at': createdAt, 'partition-id': partitionId, 'lease-id': leaseId, ...attributes } = Object.fromEntries(Object.entries(headers)
                .filter(([name]) => name.startsWith('queen-job-')).map(([name, value]) => [name.slice('queen-job-'.length), decodeURIComponent(value)]));
            assert.deepEqual(attributes, { id, 'transaction-id': AWKWARD_ID, queue, 'partition': 'é/1', 'offset': '0', 'group': 'g', 'attempt': '1', 'trace-id': traceId, 'header-x-y-z': 'a\nb', 'header-empty': '' });
            assert.ok(Date.parse(createdAt) > 0);
            assert.match(`${partitionId} ${leaseId}`, /^[\da-f-]{36} [\da-f-]{36}$/);
            assert.deepEqual(['x-evil', 'authorization', 'webhook-signature'].filter((name) => name in headers), []);
            assert.deepEqual([String(second.body), JSON.parse(second.headers['queen-job-headers'])], ['null', { 'a.b': '1', 'a_b': '2' }]);
            assert.deepEqual([proxy.calls.length, await pending(queue)], [0, 0]);
        });

        it('fails a job on any other answer, with the status and the start of the body', async (t) => {
            const reply = (status, body, headers) => (response) => response.writeHead(status, headers).end(body);
            const replies = {
                accepted: reply(202, 'x'.repeat(3e6)),
                error: reply(500, 'no such user\n', { 'Retry-After': '1' }),
                long: reply(400, `x${'é'.repeat(2e6)}`),
                binary: reply(500, Buffer.from('a\0b\xff\x1b[2J', 'latin1')),
                busy: reply(503, ''),
                vague: reply(429, '', { 'Retry-After': 'soon' }),
                moved: reply(307, '', { Location: 'http://127.0.0.1/other' }),
                crash: hangUp,
            };
            const queue = await jobs(Object.keys(replies), { retryLimit: 1 }), handler = await startHandler(t, ({ id }, response) => replies[id](response));
            await work(t, queue, ['--post', handler.url]).done(17);
            assert.deepEqual(await letters(queue), {
                error: 'HTTP 500: no such user',
                long: `HTTP 400: x${'é'.repeat(499)}`,
                binary: 'HTTP 500: a\ufffdb\ufffd\x1b[2J',
                busy: 'HTTP 503',
                vague: 'HTTP 429',
                moved: 'HTTP 307, a redirect to http://127.0.0.1/other that is not followed',
                crash: 'no complete answer: Empty reply from server',
            });
            assert.deepEqual(handler.calls.filter(({ id }) => id === 'crash').map(({ headers }) => headers['queen-job-attempt']), ['1', '2', '3']); // the first may have been an outage
            assert.equal(handler.calls.length, 17);
        });

        it('fails a request at --timeout', async (t) => {
            const queue = await jobs(['a'], { retryLimit: 0 }), handler = await startHandler(t, (_, response) => response.write('half'));
            assert.deepEqual(await work(t, queue, ['--timeout', '1s', '--post', handler.url]).outcomes(1), ['a dead']);
            assert.match((await letters(queue)).a, /^timed out after 1 s(: half)?$/);
        });

        it('postpones a job by Retry-After, in seconds or as a date, without using a retry', async (t) => {
            const waits = { soon: '1', past: 'Sun, 06 Nov 1994 08:49:37 GMT', hour: '3600', date: new Date(Date.now() + 864e5).toUTCString(), ever: '9'.repeat(30) };
            const queue = await jobs(Object.keys(waits), { retryLimit: 0, retryDelayMax: 2e9 });
            const handler = await startHandler(t, ({ id, headers }, response) => {
                response.writeHead(headers['queen-job-attempt'] === '1' ? (id === 'soon' ? 429 : 503) : 200, { 'Retry-After': waits[id] }).end();
            });
            const worker = work(t, queue, ['--post', handler.url]);
            const reports = await worker.done(7);
            const { date, ...delays } = Object.fromEntries(reports.filter((r) => r.outcome === 'postponed').map((r) => [r.transactionId, r.delaySeconds]));
            assert.deepEqual(delays, { soon: 1, past: 1, hour: 3600, ever: 2e6 });
            assert.ok(date > 86000 && date <= 86400, date);
            assert.deepEqual((await worker.outcomes(7)).filter((text) => text.endsWith('completed')).sort(), ['past completed', 'soon completed']);
            assert.deepEqual([await letters(queue), await pending(queue), handler.calls.length], [{}, 3, 7]);
            assert.doesNotMatch(worker.err, /warning/);
        });

        it('uses up neither retries nor deliveries while the URL is unreachable, and shows no password', async (t) => {
            const queue = await jobs(['a'], { retryLimit: 0, maxDeliveries: 1 }), port = await freePort(), broker = await relay(t);
            const worker = work(t, queue, [...broker.args, '--post', `http://user:private@127.0.0.1:${port}/jobs?key=private`]);
            await worker.says(/cannot reach http:\/\/127.0.0.1:\d+\/jobs: .*use no retries/);
            await (await c.queen.take(queue, ['a'], { consumerGroup: 'g' })).ack([['a', 'retry']]); // another worker can have it
            const handler = await startHandler(t, undefined, { port });
            assert.deepEqual(await worker.outcomes(1), ['a completed']);
            assert.equal(handler.calls[0].headers.authorization, `Basic ${btoa('user:private')}`);
            assert.deepEqual([broker.count('ack'), await letters(queue)], [2, {}]);
            await worker.says(/the handler is available again/);
            assert.doesNotMatch(worker.err, /private/);
        });

        it('treats an untrusted certificate as unreachable, and trusts --cacert', async (t) => {
            const { certificate, key } = await makeCertificate(scratch(t)), queue = await jobs(['a'], { retryLimit: 0 });
            const create = (handle) => https.createServer({ cert: fs.readFileSync(certificate), key: fs.readFileSync(key) }, handle);
            const url = (await startHandler(t, undefined, { create })).url.replace('http', 'https');
            await work(t, queue, ['--post', url]).says(/cannot reach https.*certificate/);
            assert.deepEqual(await work(t, queue, ['--post', url, '--cacert', certificate]).outcomes(1), ['a completed']);
        });

        it('signs the id, the time and the body with a Standard Webhooks secret from a file', async (t) => {
            const key = Buffer.from('\0\xff a key of any bytes', 'latin1'), file = `${scratch(t)}/secret`, handler = await startHandler(t);
            fs.writeFileSync(file, `whsec_${key.toString('base64')}\n`);
            await work(t, await jobs(['a']), ['--secret-file', file, '--post', handler.url]).done(1);
            const { headers, body } = handler.calls[0];
            assert.equal(headers['webhook-id'], headers['queen-job-id']);
            assert.equal(headers['webhook-signature'], `v1,${createHmac('sha256', key).update(`${headers['webhook-id']}.${headers['webhook-timestamp']}.${body}`).digest('base64')}`);
        });

        it("runs the manual's example in PHP-FPM behind nginx", async (t) => {
            const dir = scratch(t), secret = 'a secret for the test', queue = unique();
            fs.writeFileSync(`${dir}/index.php`, `<?php
                function send_mail($mail) {
                    $attempt = $_SERVER['HTTP_QUEEN_JOB_ATTEMPT'];
                    if ($mail['to'] === 'nobody') throw new Exception('no address');
                    if ($mail['to'] === 'busy' && $attempt === '1') { header('Retry-After: 1', true, 429); exit; }
                    echo 'a warning';
                    $seen = [$mail['to'], $attempt, rawurldecode($_SERVER['HTTP_QUEEN_JOB_TRANSACTION_ID']), $_SERVER['HTTP_QUEEN_JOB_HEADER_A_B_C'] ?? null];
                    file_put_contents(__DIR__ . '/sent', json_encode($seen) . "\\n", FILE_APPEND);
                }
                require __DIR__ . '/recipe.php';`);
            fs.writeFileSync(`${dir}/recipe.php`, blocksOf('docs/runner.md').find(({ language }) => language === 'php').text);
            const url = await startPhpSite(t, dir, { JOB_SECRET: secret });
            await c.queen.configure(queue, { retryLimit: 0 });
            await pushRaw({ queue, transactionId: AWKWARD_ID, headers: { 'a.b_c': 'kept' } }, `{"to": "é", "text": "${'x'.repeat(200000)}"}`);
            for (const to of ['nobody', 'busy']) await pushRaw({ queue, transactionId: to }, JSON.stringify({ to }));
            const signing = (value) => ({ env: { QUEENCTL_WORK_SECRET: value } });
            await work(t, queue, ['--concurrency', '2', '--post', url], signing(secret)).done(4);
            const [forged] = await work(t, await jobs(['a']), ['--post', url], signing('another')).done(1);
            assert.equal(forged.error, 'HTTP 401: bad signature');
            assert.deepEqual(fs.readFileSync(`${dir}/sent`, 'utf8').trim().split('\n').map((line) => JSON.parse(line)), [['é', '1', AWKWARD_ID, 'kept'], ['busy', '2', 'busy', null]]);
            const { nobody, ...others } = await letters(queue);
            assert.match(nobody, /^HTTP 500: .*no address/s);
            assert.deepEqual(others, {});
        });
    });

    describe('with a command', { concurrency: 3 }, () => {
        it('gives it the payload and variables, without a shell, the settings file, the worker\'s secrets or open sockets', async (t) => {
            const queue = unique(), dir = scratch(t);
            fs.writeFileSync(`${dir}/queen.env`, `QUEEN_BIND=127.0.0.1\nQUEEN_PORT=${c.instance.port}\nJWT_SECRET=private\n`);
            await pushRaw({ queue, transactionId: AWKWARD_ID, headers: { 'x.y-z': 'a\nb' } }, PAYLOAD);
            const script = 'cat >"$0/input"; env -0 >"$0/env"; ls /proc/self/fd >"$0/files"; grep ^Sig[BI] /proc/self/status >"$0/signals"; printf "%s|" "$@"; echo note >&2';
            const env = { QUEENCTL_URL: '', QUEEN_CONFIG: `${dir}/queen.env`, OWN: 'kept', QUEEN_JOB_LAST_ERROR: 'stale', QUEENCTL_TOKEN: 'private', QUEENCTL_WORK_SECRET: 'private' };
            const worker = work(t, queue, shell(script, dir, '$HOME; *', '--', '--help'), { env, json: false });
            await worker.says(/^note\ncompleted {2}a\\u000d\\nX-Evil.* \(partition Default, attempt 1, \d+ ms\)$/m);
            await until(() => worker.out === '$HOME; *|--|--help|', () => worker.out);
            const read = (name) => fs.readFileSync(`${dir}/${name}`, 'utf8');
            const seen = Object.fromEntries(read('env').split('\0').map((line) => line.split(/=(.*)/s, 2)));
            assert.deepEqual(['QUEEN_JOB_TRANSACTION_ID', 'QUEEN_JOB_HEADER_X_Y_Z', 'QUEEN_JOB_ATTEMPT', 'OWN', 'QUEEN_JOB_LAST_ERROR', 'JWT_SECRET'].map((name) => seen[name]),
                [AWKWARD_ID.replace('\0', '%00'), 'a\nb', '1', 'kept', undefined, undefined]);
            assert.doesNotMatch(read('env'), /=private/);
            assert.deepEqual([read('input'), read('files')], [PAYLOAD, '0\n1\n2\n3\n']);
            assert.match(read('signals'), /^SigBlk:\t0+\nSigIgn:\t\w+0{4}\n$/);
        });

        it('fails a job with the exit code and the start of the output, whatever the command reads or prints', async (t) => {
            const queue = await jobs(['code', 'flood', 'binary', 'signal', 'daemon'], { retryLimit: 0 });
            await pushRaw({ queue, transactionId: 'deaf' }, `"${'x'.repeat(1e6)}"`);
            const worker = work(t, queue, shell(`case $QUEEN_JOB_TRANSACTION_ID in
                code) echo out; echo reason >&2; exit 3 ;;
                flood) yes | head -c 3000000; echo reason >&2; exit 1 ;;
                binary) printf 'a\\0b\\377\\033[2J'; exit 1 ;;
                signal) kill -9 $$ ;;
                daemon) while echo tick; do sleep 0.01; done & ;;
                esac`));
            assert.deepEqual((await worker.outcomes(6)).filter((text) => text.endsWith('completed')).sort(), ['daemon completed', 'deaf completed']);
            assert.deepEqual(await letters(queue), {
                code: 'exit code 3: reason\nout',
                flood: `exit code 1: reason${'\ny'.repeat(497)}`,
                binary: 'exit code 1: a\ufffdb\ufffd\x1b[2J',
                signal: 'killed by signal 9',
            });
            assert.ok(!worker.out.includes('\x1b'));
        });

        it('ends the whole process group at --timeout, also if it ignores SIGTERM', async (t) => {
            const queue = await jobs(['a'], { retryLimit: 0 });
            const worker = work(t, queue, ['--timeout', '2', ...shell('trap "" TERM; sleep 600 & echo child $!; wait')]);
            await worker.done(1);
            const [, pid] = /^timed out after 2 s: child (\d+)$/.exec((await letters(queue)).a);
            await until(() => !isRunning(pid), 'the child ends');
        });

        it('ends the command when the worker is killed', async (t) => {
            const worker = work(t, await jobs(['a']), shell('echo pid $$; exec sleep 90'));
            const [, pid] = await worker.says(/pid (\d+)/);
            worker.child.kill('SIGKILL');
            await until(() => !isRunning(pid), 'the command ends');
        });

        for (const cause of ['--timeout', 'the second signal']) {
            it(`ends a command at ${cause} while nobody reads its output`, async (t) => {
                const queue = await jobs(['a'], { retryLimit: 0 }), timed = cause === '--timeout';
                const worker = work(t, queue, ['--timeout', timed ? '1' : '0', ...shell('echo pid $$ >&2; exec yes')], { json: false });
                worker.child.stdout.pause();
                worker.child.on('exit', () => worker.child.stdout.resume());
                const [, pid] = await worker.says(/pid (\d+)/);
                if (!timed) await worker.abort();
                await worker.says(timed ? /^dead a .*timed out after 1 s/m : /^returned a/m);
                assert.ok(!isRunning(pid));
            });
        }

        it('escapes control characters in its output for a terminal, but not lines, tabs or a character in two writes', async (t) => {
            const script = String.raw`printf '\033[2Ja\tb\n\303'; sleep 0.2; printf '\251\n\303'; printf '\007' >&2`;
            const terminal = start(c, ['-qec', `exec queenctl work ${await jobs(['a'])} -g g -- sh -c "$JOB"`, '/dev/null'], { program: 'script', env: { JOB: script } });
            t.after(() => terminal.child.kill());
            await until(() => terminal.out.includes('completed a'), () => terminal.out);
            const { out } = terminal;
            for (const text of ['\\u001b[2Ja\tb\r\né\r\n', '\\ufffd', '\\u0007']) assert.ok(out.includes(text), JSON.stringify(out));
        });

        it('uses no retries while the command cannot be started, and says so', async (t) => {
            const queue = await jobs(['a'], { retryLimit: 0, maxDeliveries: 1 }), dir = scratch(t), broker = await relay(t);
            const install = (text) => {
                fs.writeFileSync(`${dir}/new`, text, { mode: 0o755 });
                fs.renameSync(`${dir}/new`, `${dir}/handle`);
            };
            const worker = work(t, queue, [...broker.args, '--', 'handle'], { env: { PATH: `${PATH}:${dir}` } });
            await worker.says(/cannot start handle: No such file or directory; jobs wait, and use no retries/);
            assert.equal(broker.count('pop'), 0);
            install('#!/no/such/interpreter\n');
            await until(() => broker.count('ack') >= 2, 'the job is given back twice');
            install('#!/bin/sh\n');
            assert.deepEqual([await worker.outcomes(1), await letters(queue)], [['a completed'], {}]);
        });
    });

    describe('as a consumer', { concurrency: 3 }, () => {
        it("runs --concurrency jobs at once, in each partition's order, and a slow job holds no other", async (t) => {
            const queue = unique(), names = ['a', 'b', 'c', 'd', 'e'], held = [];
            await c.queen.push(queue, ['slow-0', 'slow-1'], 'slow');
            for (const name of names) await c.queen.push(queue, [0, 1, 2, 3].map((n) => `${name}-${n}`), name);
            const running = new Set();
            let most = 0, overlaps = 0;
            const handler = await startHandler(t, ({ id, headers }, response) => {
                const partition = headers['queen-job-partition'];
                overlaps += running.has(partition);
                most = Math.max(most, running.add(partition).size);
                const end = () => running.delete(partition) && response.writeHead(id === 'b-1' && headers['queen-job-attempt'] === '1' ? 500 : 204).end();
                if (id !== 'slow-0') held.push(end);
                if (most >= 3) held.splice(0).forEach((each) => setTimeout(each, 5)); // the length of a job
            });
            const worker = work(t, queue, ['--concurrency', '3', '--post', handler.url]);
            await worker.done(21);
            const order = (name) => handler.calls.filter(({ id }) => id.startsWith(`${name}-`)).map(({ id }) => id.at(-1)).join('');
            assert.deepEqual([...names, 'slow'].map(order), ['0123', '01123', '0123', '0123', '0123', '0']);
            assert.deepEqual([most, overlaps], [3, 0]);
        });

        it('works off a job queue beside long jobs, and repeats only the job that failed', async (t) => {
            const queue = unique(), long = jobIds(3, 'long'), quick = jobIds(40);
            await finish(c, ['configure', queue, 'profile=jobs', 'retryDelay=1']);
            await c.queen.push(queue, [...long, ...quick]);
            const handler = await startHandler(t, ({ id, headers }, response) => {
                if (!long.includes(id)) response.writeHead(id === 'j7' && headers['queen-job-attempt'] === '1' ? 500 : 204).end();
            });
            const worker = work(t, queue, ['--concurrency', '10', '--post', handler.url]);
            assert.deepEqual((await worker.outcomes(41)).sort(), [...quick.map((id) => `${id} completed`), 'j7 failed'].sort());
            for (const { id, response } of handler.calls) if (long.includes(id)) response.end();
            await worker.done(44);
            assert.deepEqual([handler.calls.length, await countJobRows(c.instance, queue)], [44, 0]);
        });

        it('passes on the ids, the attempt and the last error of a job that returns later', async (t) => {
            const queue = unique();
            await c.queen.configure(queue, { profile: 'jobs', retryLimit: 1, retryDelay: 1 });
            await pushRaw({ queue, transactionId: 'a', headers: { h: 'v' } }, PAYLOAD);
            const replies = [[500, {}, 'first\nlines'], [429, { 'Retry-After': '1' }], [500, {}, 'last']];
            const handler = await startHandler(t, (_, response) => {
                const [status, headers, body] = replies.shift();
                response.writeHead(status, headers).end(body);
            });
            assert.deepEqual(await work(t, queue, ['--concurrency', '2', '--post', handler.url]).outcomes(3), ['a failed', 'a postponed', 'a dead']);
            const seen = (name) => handler.calls.map(({ headers }) => headers[`queen-job-${name}`]), error = 'HTTP 500: first%0Alines';
            assert.deepEqual([seen('attempt'), seen('last-error'), seen('header-h')], [['1', '2', '3'], [undefined, error, error], ['v', 'v', 'v']]);
            assert.deepEqual([new Set(seen('id')).size, String(handler.calls[2].body), await letters(queue)], [1, PAYLOAD, { a: 'HTTP 500: last' }]);
        });

        it("renews a lease that is shorter than the job, by the queue's leaseTime", async (t) => {
            const queue = await jobs(['a'], { leaseTime: 4 }), handler = await startHandler(t, () => {}), broker = await relay(t);
            const worker = work(t, queue, [...broker.args, '--concurrency', '2', '--post', handler.url]);
            await until(() => broker.count('lease') >= 4, 'renewals beyond the first lease');
            handler.calls[0].response.end();
            assert.deepEqual([await worker.outcomes(1), handler.calls.length, await pending(queue)], [['a completed'], 1, 0]);
        });

        it('ends a job whose lease is lost, and does not ack it', async (t) => {
            const queue = await jobs(['a'], { leaseTime: 4 }), broker = await relay(t);
            const worker = work(t, queue, [...broker.args, ...shell('[ $QUEEN_JOB_ATTEMPT = 2 ] || { echo pid $$; exec sleep 600; }')]);
            const [, pid] = await worker.says(/pid (\d+)/);
            await crash(c, (await storedCursors(c.instance, queue))[0]);
            assert.deepEqual([await worker.outcomes(2), isRunning(pid), broker.count('ack')], [['a lost', 'a completed'], false, 1]);
        });

        it('keeps a job through failed renewals, and ends it when none is confirmed for the length of its lease', async (t) => {
            let renewals = 0;
            const broker = await relay(t, (request, response) => {
                if (routeOf(request) !== 'lease' || ++renewals === 3) return false;
                if (renewals < 3) hangUp(response); // the later ones get no answer
                return true;
            });
            const handler = await startHandler(t, () => {});
            const worker = work(t, await jobs(['a'], { leaseTime: 5 }), [...broker.args, '--post', handler.url]);
            assert.deepEqual([await worker.outcomes(1), renewals > 3, broker.count('ack')], [['a lost'], true, 0]);
        });

        it('does not repeat the ack for a group that was deleted', async (t) => {
            const queue = await jobs(['a'], { leaseTime: 30 }), handler = await startHandler(t, () => {}), broker = await relay(t);
            const worker = work(t, queue, [...broker.args, '--post', handler.url]);
            const [{ response }] = await handler.called(1);
            await deleteCursors(c.instance, queue);
            response.end();
            await until(() => worker.reports().length > 0 || broker.count('ack') > 1, 'the end of the first ack');
            assert.deepEqual([broker.count('ack'), worker.reports()[0]?.ackError], [1, 'consumer not found']);
        });

        it('repeats pops and acks that fail, and runs the job once', async (t) => {
            const faults = {
                pop: [hangUp, answer(429, { error: 'overloaded' })],
                ack: [(response) => response.writeHead(502).end('<html>'), answer(200, [{ success: false, error: 'ack flush failed' }]), loseAnswer],
            };
            const broker = await relay(t, (request, response, forward) => {
                const fault = faults[routeOf(request)]?.shift();
                fault?.(response, forward);
                return fault !== undefined;
            });
            const queue = await jobs(['a']), handler = await startHandler(t);
            const [report] = await work(t, queue, [...broker.args, '--post', handler.url]).done(1);
            assert.deepEqual([report.outcome, report.ackError, broker.count('ack'), handler.calls.length, await pending(queue)], ['completed', undefined, 4, 1, 0]);
        });

        it('pauses between polls that end at once, as they do during pop maintenance', async (t) => {
            const arrivals = [];
            const broker = await relay(t, (request, response) => routeOf(request) === 'pop' && arrivals.push(performance.now()) && response.writeHead(204).end());
            const started = performance.now();
            work(t, unique(), [...broker.args, '--post', (await startHandler(t)).url]);
            await until(() => arrivals.length >= 4, 'four polls');
            assert.ok(arrivals[3] - started >= 2900); // load can only lengthen it
        });

        it('finishes the running job on SIGTERM, and starts no other', async (t) => {
            const queue = unique(), handler = await startHandler(t, () => {});
            await c.queen.push(queue, ['a', 'b']);
            const worker = work(t, queue, ['--concurrency', '2', '--post', handler.url]);
            await handler.called(1);
            worker.child.kill();
            await worker.says(/stopping when the running jobs have finished/);
            handler.calls[0].response.end();
            assert.deepEqual([(await worker.ended).code, handler.calls.length], [0, 1]);
            await c.queen.take(queue, ['b'], { consumerGroup: 'g' });
        });

        for (const kind of ['request', 'command']) {
            it(`ends a ${kind} on the second SIGTERM, and gives its job back without using a retry`, async (t) => {
                const queue = await jobs(['a'], { retryLimit: 0 }), handler = await startHandler(t, () => {});
                const worker = work(t, queue, kind === 'request' ? ['--post', handler.url] : shell('echo started; sleep 600'));
                await (kind === 'request' ? handler.called(1) : worker.says(/started/));
                assert.deepEqual([(await worker.abort()).code, await worker.outcomes(1)], [1, ['a returned']]);
                await c.queen.take(queue, ['a'], { consumerGroup: 'g' });
            });
        }

        it('refuses wrong usage, and never shows a secret', async () => {
            const post = ['q', '-g', 'g', '--post', 'http://127.0.0.1/'];
            for (const [args, message, env] of [
                [['q', '--', 'true'], /--group is required/],
                [['-g', 'g', '--', 'true'], /a queue name is required/],
                [['q', '-g', 'g', '--'], /either --post URL or a command/],
                [[...post, '--', 'true'], /either --post URL or a command/],
                [['q', '-g', 'g', '--post', 'file:///private'], /--post must be a URL that starts with http/],
                [[...post, '--concurrency', '0'], /--concurrency must be a whole number from 1 to 1000/],
                [[...post, '--secret', 'private'], /cannot read the file of --secret-file/],
                [['q', '-g', 'g', '--secret-file', 'f', '--', 'true'], /--secret-file needs --post/],
                [post, /QUEENCTL_WORK_SECRET is empty/, { QUEENCTL_WORK_SECRET: '' }],
                [post, /must be base64/, { QUEENCTL_WORK_SECRET: 'whsec_private!' }],
            ]) {
                const { err } = await finish(c, ['work', ...args], { code: 2, env });
                assert.match(err, message);
                assert.doesNotMatch(err, /private/);
            }
            assert.match((await finish(c, ['work', '--help'])).out, /^usage: queenctl work .*Common options/s);
        });
    });
});
