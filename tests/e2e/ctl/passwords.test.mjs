// queenctl never prints the password in the broker's URL.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { jobQueue } from '../../lib/jobs.mjs';
import { freePort } from '../../lib/ports.mjs';
import { unique, useQueen } from '../../lib/queen.mjs';
import { startRelay } from '../docs/relay.mjs';
import { finish, start } from './program.mjs';
import { startWorker } from './worker.mjs';

const withPassword = (url, password = 'private') => url.replace('//', `//user:${password}@`);

describe('a password in the URL', () => {
    const c = useQueen();
    const closedUrl = async () => `http://127.0.0.1:${await freePort()}`;
    async function fails(args, env) {
        const running = start(c, args, { env });
        running.child.stdin.end('1\n');
        const { code, out, err } = await running.ended;
        assert.notEqual(code, 0);
        assert.doesNotMatch(out + err, /private/);
        return err;
    }

    it('is left out when the broker is unreachable', async () => {
        const bare = await closedUrl(), url = withPassword(bare);
        for (const command of [['queues'], ['push', 'q'], ['push', 'q', '--wait'], ['apply', '-'], ['tail', 'q']]) {
            assert.ok((await fails([...command, '--url', url])).includes(`${bare}: `));
            assert.ok((await fails(command, { QUEENCTL_URL: url })).includes(`${bare}: `));
        }
        const job = { QUEEN_JOB_QUEUE: 'q', QUEEN_JOB_TRANSACTION_ID: 'a', QUEEN_JOB_LEASE_ID: 'l', QUEEN_JOB_BROKER_URL: url };
        assert.ok((await fails(['jobs', 'progress', '1'], job)).includes(`${bare}: `));
    });

    it("is left out of the runner's log", async (t) => {
        const bare = await closedUrl(), worker = startWorker(t, c, 'q', ['--', 'true'], { env: { QUEENCTL_URL: withPassword(bare) } });
        await worker.says(/waiting for the broker/);
        assert.ok(worker.err.includes(`${bare}: `), worker.err);
        assert.doesNotMatch(worker.err, /private/);
    });

    it('is left out of a malformed URL, and so is that of a proxy', async () => {
        const bare = await closedUrl(), env = { http_proxy: withPassword(await closedUrl()) }; // so that no misread host is looked up
        for (const password of ['private', 'a@private', 'a@private/a', 'private/a', '1/private', '1?private', '1#private', 'a private', 'private%zz', 'a://private', 'a\nprivate']) {
            await fails(['queues', '--url', withPassword(bare, password)], env);
        }
        for (const url of ['http://user:private@', 'http://user:private@[', `${withPassword(bare)}0000`, 'user:private@127.0.0.1', withPassword('ftp://127.0.0.1')]) {
            await fails(['queues', '--url', url], env);
        }
    });

    it('is left out when the URL is in the wrong place', async () => {
        const url = withPassword(c.instance.url);
        for (const args of [[url], ['--url', url, 'queues'], ['queues', url], ['queues', `--url ${url}`], ['queues', `--ulr=${url}`], ['dlq', url],
            ['why', '--token', '--url', url], ['push', 'q', url], ['status', `--url=${url}`], ['status', '--token=private'], ['token', `--url=${url}`]]) {
            await fails(args, { JWT_SECRET: 's'.repeat(32) });
        }
    });

    it('is sent, but left out of a suggested command', async (t) => {
        const queue = unique(), sent = new Set();
        const bare = await startRelay(t, c.instance.url, (request) => void sent.add(request.headers.authorization));
        await c.queen.configure(queue, { paused: true });
        const { out, err } = await finish(c, ['why', queue, '--url', withPassword(bare)]);
        assert.ok(out.includes(`queenctl resume --url ${bare} ${queue}`), out);
        assert.doesNotMatch(out + err, /private/);
        assert.deepEqual([...sent], [`Basic ${btoa('user:private')}`]);
    });

    it("is withheld from a job's command", async (t) => {
        const url = withPassword(c.instance.url);
        for (const args of [[], ['--url', url]]) {
            const worker = startWorker(t, c, await jobQueue(c.queen, ['a']), [...args, '--', 'env'], { env: { QUEENCTL_URL: url } });
            await worker.done(1);
            assert.equal((await worker.says(/QUEENCTL_URL=(.*)\n/))[1], c.instance.url);
            assert.doesNotMatch(worker.err, /private/);
        }
    });

    it('is hidden in the error of a command that gets it by --pass-token', async (t) => {
        const env = { QUEENCTL_URL: withPassword(c.instance.url) };
        const worker = startWorker(t, c, await jobQueue(c.queen, ['a'], { retryLimit: 0 }), ['--pass-token', '--', 'sh', '-c', 'echo $QUEENCTL_URL; exit 1'], { env });
        assert.equal((await worker.done(1))[0].error, `exit code 1: ${withPassword(c.instance.url, '***')}`);
    });
});
