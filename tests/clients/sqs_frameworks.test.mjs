// The published SQS clients with the settings of docs/sqs.md, against a broker that requires a token.
//
// Each program of sqs/programs has a producer, which reads lines of {text, delay, late} and prints "sent" for each,
// and a worker, which posts each job's text to HANDLER. The test answers there, and so decides whether a job fails or hangs.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { startOwnNginx } from '../deploy/lib/own_nginx.mjs';
import { startHandler } from '../e2e/ctl/worker.mjs';
import { makeJobsDue } from '../lib/internals/job_rows.mjs';
import { blocksOf } from '../lib/markdown.mjs';
import { until, useQueen } from '../lib/queen.mjs';
import { Sqs } from '../lib/sqs.mjs';
import { bearer, SECRET, sign } from '../lib/tokens.mjs';
import { Clients, isolate } from './sqs/isolation.mjs';
import { holds, PATIENCE_MS, startProducer } from './sqs/jobs.mjs';
import { pythonWith } from './venv.mjs';

await isolate();

const python = await pythonWith('sqs');
const tokens = Object.fromEntries(await Promise.all(['admin', 'read-write', 'write-only'].map(async (role) => [role, await sign({ sub: role, role })])));
const AWKWARD = ' <a b="c">&amp; é+%20\\\r\n';
const LONG_SECONDS = '3600'; // no message returns by itself, so the runs can be counted

/* waitsToRetry, waitsToDie: in that case, a failed job stays invisible until its timeout. */
const FRAMEWORKS = {
    'boto3': { queue: 'plain', send: [python, 'boto3_app.py', 'send'], work: [python, 'boto3_app.py', 'work'] },
    // Its address has no path, so it is tried on a site with a prefix. The ledger has it on the bundled nginx.
    'Celery': {
        queue: 'celery', send: [python, 'celery_app.py'], work: [python, '-m', 'celery', '-A', 'celery_app', 'worker', '--concurrency=2'], waitsToDie: true, usesSite: true,
    },
    'sqs-consumer': {
        queue: 'consumer', send: [process.execPath, 'consumer_app.mjs', 'send'], work: [process.execPath, 'consumer_app.mjs', 'work'], waitsToRetry: true, waitsToDie: true,
    },
    // It retries three times with new messages, and then sends the job to its failure transport.
    'Symfony Messenger': {
        queue: 'messages', send: ['php', 'symfony_app.php', 'send'], work: ['php', 'symfony_app.php', 'messenger:consume', 'async'], deadLetters: 'failed', runsToDie: 4,
    },
};

describe('SQS clients', { timeout: 900000, concurrency: true }, () => {
    const c = useQueen({ workers: 1, env: { QUEEN_SQS: 'true', JWT_ENABLED: 'true', JWT_SECRET: SECRET } });

    async function call(action, input) {
        const answer = await new Sqs(c.queen).call(action, input, { token: tokens.admin });
        assert.equal(answer.status, 200, answer.text);
        return answer.json;
    }

    /* Resolves to the URL of an operator's nginx, which serves Queen below /mq. */
    async function startSite(t) {
        const shipped = `${c.instance.runDir}/bin/nginx`;
        const lines = blocksOf('docs/sqs.md').find(({ language }) => language === 'nginx').text.replaceAll('/usr/share/queen/nginx', shipped);
        const nginx = await startOwnNginx((address) => `include ${c.instance.runDir}/nginx/queen-http.conf;
            server { listen ${address}; set $queen_prefix /mq; ${lines} }`);
        t.after(nginx.stop);
        return nginx.url;
    }

    for (const [name, framework] of Object.entries(FRAMEWORKS)) describe(name, { concurrency: 1 }, () => {
        const { queue, deadLetters = `${queue}-dead`, runsToDie = 2 } = framework;
        const closers = [], suite = { after: (close) => closers.push(close) }, runs = {};
        let clients, produce, handler, worker, QueueUrl, hanging = true;

        const set = (Attributes) => call('SetQueueAttributes', { QueueUrl, Attributes });
        const send = async (job, more) => assert.equal(await produce({ text: job + AWKWARD, ...more }), 'sent');
        const ran = (job, times) => until(() => {
            assert.equal(worker.code, undefined, worker.output());
            return runs[job + AWKWARD]?.length >= times && runs[job + AWKWARD];
        }, () => `${job} runs ${times} times\n${worker.output()}`, PATIENCE_MS);
        const startWorker = () => (worker = clients.start(framework.work, { HANDLER: handler.url }));

        async function endVisibilityTimeouts() {
            await makeJobsDue(c.instance, queue, 'running');
            await c.queen.post('/api/v1/configure', { queue, options: {} }, bearer(tokens.admin)); // wakes its polls
        }

        async function assertDone(job, times) {
            await ran(job, times);
            await holds(call, QueueUrl, 0);
            assert.equal(runs[job + AWKWARD].length, times);
        }

        before(async () => {
            handler = await startHandler(suite, ({ body }, response) => {
                const times = (runs[body] ??= []).push(Date.now()), job = String(body).replace(AWKWARD, '');
                if (job === 'hangs' && hanging) return;
                response.writeHead(job === 'fails' || (job === 'fails once' && times === 1) ? 500 : 200).end();
            });
            clients = await Clients.at(framework.usesSite ? await startSite(suite) : c.instance.url, tokens['read-write']);
            produce = startProducer(clients, framework.send);
        });
        after(async () => {
            await clients?.remove();
            for (const close of closers) await close();
        });

        it('creates its queue, and runs a task', async () => {
            await send('works');
            ({ QueueUrl } = await call('GetQueueUrl', { QueueName: queue }));
            await set({ VisibilityTimeout: LONG_SECONDS });
            startWorker();
            await assertDone('works', 1);
        });

        it('retries', async () => {
            await send('fails once');
            await ran('fails once', 1);
            if (framework.waitsToRetry) await endVisibilityTimeouts();
            await assertDone('fails once', 2);
        });

        it('delays', async () => {
            const due = Date.now() + 3000;
            await send('waits', { delay: 3 });
            const [at] = await ran('waits', 1);
            assert.ok(at >= due, `${due - at} ms early`);
            await assertDone('waits', 1);
        });

        it('moves a job that keeps failing to the dead-letter queue', async () => {
            const dead = (await call('CreateQueue', { QueueName: deadLetters })).QueueUrl;
            const { QueueArn } = (await call('GetQueueAttributes', { QueueUrl: dead, AttributeNames: ['QueueArn'] })).Attributes;
            if (!framework.deadLetters) await set({ RedrivePolicy: JSON.stringify({ deadLetterTargetArn: QueueArn, maxReceiveCount: runsToDie }) });
            await send('fails', { late: true });
            for (let times = 1; framework.waitsToDie && times <= runsToDie; times++) {
                await ran('fails', times);
                await endVisibilityTimeouts();
            }
            await holds(call, dead, 1);
            await assertDone('fails', runsToDie);
            const [{ Body }] = (await call('ReceiveMessage', { QueueUrl: dead, WaitTimeSeconds: 20 })).Messages;
            const decoded = (text) => Buffer.from(text, 'base64').toString();
            assert.match(Body + decoded(Body), /fails <a b=/);
            await set({ RedrivePolicy: '' });
        });

        it("gives a killed worker's job to the next worker", async () => {
            await send('hangs', { late: true });
            await ran('hangs', 1);
            await worker.kill();
            hanging = false;
            await holds(call, QueueUrl, 1);
            // The next worker gets a later job first, so the broker has long since dropped the dead worker's poll.
            startWorker();
            await send('goes on');
            await ran('goes on', 1);
            await holds(call, QueueUrl, 1);
            await endVisibilityTimeouts();
            await assertDone('hangs', 2);
        });
    });

    it("boto3 with a token and a path prefix, through an operator's nginx", async (t) => {
        const clients = await Clients.at(`${await startSite(t)}/mq`, tokens.admin);
        t.after(() => clients.remove());
        const { err } = await clients.run([python, 'boto3_cases.py'], { env: { TOKENS: JSON.stringify(tokens) } });
        assert.match(err, /^Ran [1-9]\d* tests/m);
    });

    it('the AWS command line', async (t) => {
        const clients = await Clients.at(c.instance.url, tokens['read-write']);
        t.after(() => clients.remove());
        const commands = blocksOf('docs/sqs.md').find(({ text }) => text.startsWith('aws ')).text.replaceAll('http://127.0.0.1:6632', c.instance.url);
        await clients.run(['sh', '-ec', commands]);
        const aws = (args, options) => clients.run(['aws', '--endpoint-url', c.instance.url, 'sqs', ...args], options);
        const { QueueUrl } = await call('GetQueueUrl', { QueueName: 'orders' });
        const attributes = { 'Mixed.Case': { DataType: 'String', StringValue: AWKWARD }, 'bytes': { DataType: 'Binary', BinaryValue: 'AP8=' } };
        await aws(['send-message', '--queue-url', QueueUrl, '--message-body', AWKWARD, '--message-attributes', JSON.stringify(attributes)]);
        const [message] = JSON.parse((await aws(['receive-message', '--queue-url', QueueUrl, '--wait-time-seconds=20', '--message-attribute-names=All'])).out).Messages;
        assert.deepEqual([message.Body, message.MessageAttributes], [AWKWARD, attributes]);
        await aws(['delete-message', '--queue-url', QueueUrl, `--receipt-handle=${message.ReceiptHandle}`]);
        await holds(call, QueueUrl, 0);
        assert.match((await aws(['get-queue-url', '--queue-name', 'missing'], { code: 254 })).err, /NonExistentQueue/);
    });
});
