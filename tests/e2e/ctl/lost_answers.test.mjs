// queenctl when a connection to the broker ends or goes silent before the answer.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import http2 from 'node:http2';
import os from 'node:os';
import { buffer } from 'node:stream/consumers';
import { describe, it } from 'node:test';
import { deadLetters } from '../../lib/dead_letters.mjs';
import { run } from '../../lib/instance.mjs';
import { jobIds, jobQueue } from '../../lib/jobs.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { answer, loseAnswer, routeOf, startRelay } from '../docs/relay.mjs';
import { finish, start } from './program.mjs';
import { startHandler, startWorker } from './worker.mjs';

const G = { consumerGroup: 'g', subscriptionMode: 'all' };

describe('queenctl without an answer', { concurrency: 4 }, () => {
    const c = useQueen();

    /* A relay that keeps the client's connections open. libcurl repeats a request only on such a one. */
    const startKeepingRelay = (t, intercept) => startRelay(t, c.instance.url, (request, ...rest) => {
        request.headers.connection = 'keep-alive';
        return intercept(request, ...rest);
    });

    /* Loses the answer to the nth request that matches. `seen` lists those that match. */
    async function losing(t, pattern, nth = 1) {
        const seen = [];
        const url = await startKeepingRelay(t, (request, response, forward) => {
            if (!pattern.test(`${request.method} ${request.url}`) || seen.push(request) !== nth) return false;
            loseAnswer(response, forward);
            return true;
        });
        return { url, seen };
    }

    it('replays no more than --limit', async (t) => {
        const queue = unique(), { url } = await losing(t, /replay/, 2);
        await deadLetters(c.queen, queue, jobIds(7));
        const { err, code } = await start(c, ['dlq', 'replay', queue, '--limit', '3', '--yes', '--url', url]).ended;
        assert.deepEqual([(await c.queen.dlq({ queue })).json.messages.length, code], [4, 3]);
        assert.match(err, /stopped after 0 of 3; the outcome is unknown: up to 3 more may have been replayed/);
        assert.doesNotMatch(err, /safe to run again/);
    });

    /* A queue with a dead letter, a leased message and a schedule. */
    async function busyQueue() {
        const queue = unique();
        await deadLetters(c.queen, queue, ['dead']);
        await c.queen.push(queue, ['a']);
        await c.queen.take(queue, ['a'], G);
        await finish(c, ['schedule', 'set', queue, 'key', '--every', '1d', '--payload', '1']);
        return queue;
    }

    // The command, its request, and how many dry runs come before that.
    for (const [command, request, dryRuns = 0] of [
        ['clear Q -y', /^DELETE/],
        ['clear Q -p Default -y', /^DELETE/],
        ['delete Q -y', /^DELETE/],
        ['end-lease Q -g g -p Default -y', /end-lease/, 1],
        ['seek Q -g g --to end -y', /seek/, 1],
        ['unsubscribe Q -g g -y', /^DELETE/],
        ['pause Q -g g', /^POST/],
        ['dlq purge Q -y', /^DELETE/],
        ['dlq add Q -g g -p Default --end-lease -y', /^POST/],
        ['schedule delete Q key -y', /^DELETE/],
        ['schedule run Q key', /^POST/],
    ]) {
        it(`sends ${command} once, and says that the outcome is unknown`, async (t) => {
            const { url, seen } = await losing(t, request, dryRuns + 1);
            const { err } = await finish(c, [...command.replace('Q', await busyQueue()).split(' '), '--url', url], { code: 3 });
            assert.equal(seen.length, dryRuns + 1);
            assert.match(err, /the outcome is unknown/);
        });
    }

    it('repeats a batch of push, and counts its items as pushed', async (t) => {
        const queue = unique(), { url, seen } = await losing(t, /push/, 2);
        const input = jobIds(2500).map((transactionId) => JSON.stringify({ transactionId, payload: 1 })).join('\n');
        const { out, err } = await finish(c, ['push', queue, '--items', '--url', url], { input, warns: true });
        assert.equal(seen.length, 4);
        assert.match(out, /Pushed 2500, skipped 0 as duplicates/);
        assert.match(err, /lines 1001 to 2000 were sent again/);
        assert.equal((await finish(c, ['tail', queue, '-n', '5000', '--json'])).out.trim().split('\n').length, 2500);
    });

    for (const [what, dedupWindowSeconds, readable] of [['has no deduplication', 0, true], ['forgets ids soon', 1, true], ['cannot be read', 3600, false]]) {
        it(`does not repeat a batch of push to a queue that ${what}, and says where to resume`, async (t) => {
            const queue = unique(), input = '1\n'.repeat(2500);
            await c.queen.configure(queue, { dedupWindowSeconds });
            let sent = 0;
            const url = await startKeepingRelay(t, (request, response, forward) => {
                if (request.method === 'GET' && !readable) answer(403, {})(response);
                else if (request.method === 'POST' && ++sent === 2) loseAnswer(response, forward);
                else return false;
                return true;
            });
            const { err } = await finish(c, ['push', queue, '--url', url], { input, code: 3 });
            assert.match(err, /lines 1001 to 2000 may or may not be stored/);
            const [, behind] = /continue with --from-line 1001 if they are not, or else with (.*)/.exec(err);
            await finish(c, ['push', queue, ...behind.split(' ')], { input });
            assert.equal((await finish(c, ['tail', queue, '-n', '5000', '--json'])).out.trim().split('\n').length, 2500);
        });
    }

    for (const [what, fail, code] of [
        ['is lost too', (response) => response.destroy(), 3],
        ['gets a server error', answer(502, {}), 3],
        ['is told to wait', answer(429, {}), 3],
        ['is refused', answer(400, {}), 1],
    ]) {
        it(`is in doubt about a batch of push whose repeat ${what}`, async (t) => {
            let sent = 0;
            const url = await startKeepingRelay(t, (request, response, forward) => {
                if (!/push/.test(request.url) || ++sent === 1) return false;
                if (sent === 2) loseAnswer(response, forward);
                else request.resume().on('end', () => fail(response));
                return true;
            });
            const { err } = await finish(c, ['push', unique(), '--max-wait', '0', '--url', url], { input: '1\n'.repeat(2500), code });
            assert.ok(sent > 2);
            assert.match(err, /lines 1001 to 2000 may or may not be stored/);
            assert.doesNotMatch(err, /nothing from/);
        });
    }

    it('cancels the jobs of a state once', async (t) => {
        const { url, seen } = await losing(t, /^POST/, 2);
        assert.match((await finish(c, ['jobs', 'cancel', await jobQueue(c.queen, ['a']), '--state', 'ready', '-y', '--url', url], { code: 3 })).err, /outcome is unknown/);
        assert.equal(seen.length, 2);
    });

    for (const [command, request] of [['dlq purge Q --dry-run', /count=true/], ['seek Q -g g --to end --dry-run', /seek/], ['tail Q', /fetch/]]) {
        it(`repeats a request of ${command}, which changes nothing`, async (t) => {
            const { url, seen } = await losing(t, request);
            await finish(c, [...command.replace('Q', await busyQueue()).split(' '), '--url', url]);
            assert.ok(seen.length >= 2);
        });
    }

    it("is in doubt after a gateway's error, but not after a refusal or without a connection", async (t) => {
        for (const [status, code, doubt] of [[504, 3, true], [429, 3, false], [400, 1, false]]) {
            const url = await startRelay(t, c.instance.url, (_, response) => answer(status, {})(response));
            assert.equal(/outcome is unknown/.test((await finish(c, ['schedule', 'run', 'q', 'key', '--url', url], { code })).err), doubt);
        }
        const closed = await startHandler(t);
        closed.close();
        assert.doesNotMatch((await finish(c, ['schedule', 'run', 'q', 'key', '--url', closed.url], { code: 3 })).err, /unknown/);
    });

    it('lets only the runner repeat an ack, which then fetches no further job', async (t) => {
        const queues = [await jobQueue(c.queen, ['a']), await jobQueue(c.queen, []), await jobQueue(c.queen, [])], { url, seen } = await losing(t, /ack/);
        const worker = startWorker(t, c, queues[0], [...queues.slice(1), '--url', url, '--', 'true']);
        assert.deepEqual(await worker.outcomes(1), ['a completed']);
        const [first, second] = seen.map(({ headers }) => Number(headers['content-length']));
        assert.ok(second < first, 'the repeat has no "next"');
    });

    it('tells of the jobs that a lost pop may hold', async (t) => {
        const { url } = await losing(t, /pop/);
        await startWorker(t, c, await jobQueue(c.queen, ['a']), ['--url', url, '--', 'true']).says(/if the request fetched jobs, they return when their leases end/);
    });

    it('keeps its connections to the broker from job to job', async (t) => {
        const sockets = new Set(), url = await startKeepingRelay(t, (request) => void sockets.add(request.socket));
        await startWorker(t, c, await jobQueue(c.queen, jobIds(60)), ['--concurrency', '2', '--url', url, '--', 'true']).done(60);
        assert.ok(sockets.size <= 10, `${sockets.size} connections`);
    });

    /* A TLS front that offers HTTP/2. From the first renewal on, the connections that it has then get no answer. */
    async function startFailingFront(t) {
        const directory = fs.mkdtempSync(`${os.tmpdir()}/front-`), certificate = `${directory}/certificate`, key = `${directory}/key`;
        await run('openssl', ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-subj', '/CN=test',
            '-addext', 'subjectAltName=IP:127.0.0.1', '-keyout', key, '-out', certificate]);
        const sockets = [], renewals = [], ended = new AbortController();
        let silent;
        const server = http2.createSecureServer({ cert: fs.readFileSync(certificate), key: fs.readFileSync(key), allowHTTP1: true }, async (request, response) => {
            const renewal = routeOf(request) === 'lease';
            if (renewal) silent ??= sockets.map((socket) => socket.remotePort);
            const port = request.socket.remotePort, isSilent = () => silent?.includes(port);
            if (renewal) renewals.push(isSilent() ? 'silent' : 'new');
            if (isSilent()) return;
            const body = await buffer(request), headers = { 'Content-Type': 'application/json' };
            const reply = await c.queen.request(request.method, request.url, { body: body.length > 0 ? body : undefined, headers, signal: ended.signal })
                .catch((error) => assert.ok(ended.signal.aborted, error));
            if (reply && !isSilent()) response.writeHead(reply.status).end(reply.text);
        }).on('secureConnection', (socket) => sockets.push(socket));
        await once(server.listen(0, '127.0.0.1'), 'listening');
        t.after(() => {
            ended.abort();
            server.close();
            for (const socket of sockets) socket.destroy();
            fs.rmSync(directory, { recursive: true });
        });
        return { args: ['--url', `https://127.0.0.1:${server.address().port}`, '--cacert', certificate], renewals };
    }

    it('renews a lease on a new connection when the old ones go silent', async (t) => {
        const front = await startFailingFront(t), handler = await startHandler(t, () => {});
        // The runner reads the options of its queues side by side, which leaves several idle connections.
        const queues = [await jobQueue(c.queen, ['a'], { leaseTime: 21 }), await jobQueue(c.queen, []), await jobQueue(c.queen, [])];
        const worker = startWorker(t, c, queues[0], [...queues.slice(1), ...front.args, '--post', handler.url]);
        await until(() => front.renewals.length >= 2, () => `two renewals\n${worker.err}`, 60000);
        assert.deepEqual(front.renewals.slice(0, 2), ['silent', 'new']);
        handler.calls[0].response.end();
        assert.deepEqual([await worker.outcomes(1), handler.calls.length], [['a completed'], 1]);
    });
});
