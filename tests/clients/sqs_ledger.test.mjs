// 5,000 SQS messages on two hosts, while the hosts' processes are killed and their database restarts.
// No message that was accepted is lost, each FIFO group stays in order, and the Celery workers keep polling.
// QUEEN_LEDGER_SEED (1) chooses the order and moments of the faults, the sizes of the batches and the messages that consumers drop.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { startHandler } from '../e2e/ctl/worker.mjs';
import { signal, startInstance } from '../lib/instance.mjs';
import { databaseUrl, startPostgres } from '../lib/postgres.mjs';
import { Queen, sleep, until } from '../lib/queen.mjs';
import { random } from '../lib/random.mjs';
import { Sqs } from '../lib/sqs.mjs';
import { Clients, isolate } from './sqs/isolation.mjs';
import { holds, PATIENCE_MS, startProducer } from './sqs/jobs.mjs';
import { pythonWith } from './venv.mjs';

await isolate();

const SEED = Number(process.env.QUEEN_LEDGER_SEED ?? 1);
const ROUNDS = 10;
const PER_ROUND = { standard: 300, fifo: 150, celery: 50 };
const GROUPS = 15;
const VISIBILITY_SECONDS = '3';
const DROPPED = 0.005; // the share of messages that a consumer leaves to their timeout
const RETRY_MS = 100;

const range = (count) => Array.from({ length: count }, (_, i) => i);

describe(`the SQS ledger with seed ${SEED}`, { timeout: 1200000 }, () => {
    const hosts = [], urls = {}, violations = [];
    const accepted = new Set(), received = new Set();
    const counts = { deliveries: 0, repeatedSends: 0, failedDeletes: 0 };
    /* Of each group, how many messages were sent, were given to a delete, and had their delete confirmed. */
    const groups = range(GROUPS).map(() => ({ sent: 0, deleting: 0, deleted: 0, ids: [] }));
    let database, running = true, onAccept, lastRefusal;

    function accept(body) {
        accepted.add(body);
        onAccept();
    }

    /* nginx is never killed, so every request gets an answer. Only a receive must not fail. */
    async function attempt(host, action, input) {
        const answer = await host.sqs.call(action, input);
        if (answer.status === 200) return answer.json;
        if (answer.status !== 503 || action === 'ReceiveMessage') violations.push(`${action}: ${answer.status} ${answer.text}`);
        lastRefusal = `${action}: ${answer.text}`;
        await sleep(RETRY_MS); // the pace of retries
        return undefined;
    }

    async function repeat(send) {
        await until(async () => await send() || !++counts.repeatedSends, () => `a send succeeds, after ${lastRefusal}`, PATIENCE_MS);
    }

    async function sendStandard(dice, bodies) {
        while (bodies.length > 0) {
            let Entries = bodies.splice(0, 1 + dice.below(10)).map((MessageBody) => ({ Id: MessageBody, MessageBody }));
            const host = dice.pick(hosts);
            await repeat(async () => {
                for (const { Id } of (await attempt(host, 'SendMessageBatch', { QueueUrl: urls.standard, Entries }))?.Successful ?? []) accept(Id);
                Entries = Entries.filter(({ Id }) => !accepted.has(Id));
                return Entries.length === 0;
            });
        }
    }

    async function sendToGroup(dice, group) {
        for (let left = PER_ROUND.fifo / GROUPS; left > 0; left--) {
            const body = `fifo-${group}-${groups[group].sent++}`, host = dice.pick(hosts);
            await repeat(() => attempt(host, 'SendMessage', { QueueUrl: urls.fifo, MessageBody: body, MessageGroupId: `g${group}`, MessageDeduplicationId: body }));
            accept(body);
        }
    }

    async function sendTasks(host, texts) {
        for (const text of texts) {
            await repeat(async () => {
                const answer = await host.produce({ text });
                if (answer !== 'sent') lastRefusal = `Celery: ${answer}`;
                return answer === 'sent';
            });
            accept(text);
        }
    }

    const placeOf = ({ Body }) => Body.split('-').slice(1).map(Number);

    function checkOrder(message, deletedBefore) {
        const [group, number] = placeOf(message), { deleting, ids } = groups[group];
        if (number > deleting) violations.push(`${message.Body} came before number ${deleting} was deleted`);
        if (number < deletedBefore[group]) violations.push(`${message.Body} came again after its delete`);
        if ((ids[number] ??= message.MessageId) !== message.MessageId) violations.push(`${message.Body} was stored twice`);
    }

    function advance(message, count) {
        const [group, number] = placeOf(message);
        groups[group][count] = Math.max(groups[group][count], number + 1);
    }

    async function consume(dice, host, kind) {
        const QueueUrl = urls[kind], fifo = kind === 'fifo';
        while (running) {
            const deletedBefore = groups.map(({ deleted }) => deleted);
            const { Messages = [] } = await attempt(host, 'ReceiveMessage', { QueueUrl, MaxNumberOfMessages: 1 + dice.below(10), WaitTimeSeconds: 2 }) ?? {};
            counts.deliveries += Messages.length;
            if (fifo) for (const message of Messages) checkOrder(message, deletedBefore);
            const done = Messages.filter(() => !dice.chance(DROPPED)).reverse();
            if (done.length === 0) continue;
            for (const message of done) {
                received.add(message.Body);
                if (fifo) advance(message, 'deleting');
            }
            const Entries = done.map(({ ReceiptHandle }, i) => ({ Id: String(i), ReceiptHandle }));
            const { Successful = [] } = await attempt(dice.pick(hosts), 'DeleteMessageBatch', { QueueUrl, Entries }) ?? {};
            counts.failedDeletes += done.length - Successful.length;
            if (fifo) for (const { Id } of Successful) advance(done[Id], 'deleted');
        }
    }

    async function kill(host, kind, most = Infinity) {
        signal((await until(() => host.instance.pids()[kind].length > 0 && host.instance.pids()[kind], `a ${kind}`, PATIENCE_MS)).slice(0, most), 'SIGKILL');
    }

    /* The outage lasts until each host has refused a FIFO send, which cannot use the spool, and has answered a receive. */
    async function restartDatabase() {
        await database.ctl('stop', '-m', 'immediate');
        await Promise.all(hosts.flatMap((host) => [
            host.sqs.call('SendMessage', { QueueUrl: urls.unread, MessageBody: 'x', MessageGroupId: 'g', MessageDeduplicationId: 'x' })
                .then((answer) => assert.equal(answer.status, 503, answer.text)),
            attempt(host, 'ReceiveMessage', { QueueUrl: urls.unread }),
        ]));
        await database.ctl('start');
    }

    function faults(dice) {
        const all = [restartDatabase, () => Promise.all(hosts.flatMap((host) => [kill(host, 'worker'), kill(host, 'flusher')])),
            ...hosts.flatMap((host) => [() => kill(host, 'worker', 1), () => kill(host, 'worker'), () => kill(host, 'flusher'), () => kill(host, 'flusher')])];
        assert.equal(all.length, ROUNDS);
        return range(ROUNDS).map(() => all.splice(dice.below(all.length), 1)[0]);
    }

    /* Each worker must take a task. These tasks hang until then, so that one worker cannot take them all. */
    async function everyWorkerPolls(text) {
        await until(async () => {
            for (const { celery } of hosts) assert.equal(celery.code, undefined, celery.output());
            await hosts[0].produce({ text });
            return hosts.every(({ handler }) => handler.calls.some(({ body }) => String(body) === text));
        }, () => `both Celery workers poll\n${hosts.map(({ celery }) => celery.output()).join('\n')}`, PATIENCE_MS);
        received.add(text);
        for (const { handler } of hosts) for (const { response } of handler.calls) response.end();
    }

    before(async () => {
        database = await startPostgres();
        for (const i of range(2)) {
            const instance = await startInstance({ defaultPause: true, env: { QUEEN_SQS: 'true', QUEEN_DATABASE_URL: databaseUrl([database]) } }), queen = new Queen(instance);
            hosts[i] = { instance, queen, sqs: new Sqs(queen) };
            hosts[i].clients = await Clients.at(instance.url);
        }
        for (const [kind, QueueName] of Object.entries({ standard: 'ledger', fifo: 'ledger.fifo', celery: 'celery', unread: 'unread.fifo' })) {
            const Attributes = { VisibilityTimeout: VISIBILITY_SECONDS, ...(QueueName.endsWith('.fifo') && { FifoQueue: 'true' }) };
            urls[kind] = (await hosts[0].sqs.ok('CreateQueue', { QueueName, Attributes })).QueueUrl;
        }
    });
    after(async () => {
        running = false;
        for (const { clients, queen, instance } of hosts) {
            await clients?.remove();
            queen.close();
            await instance.stop();
        }
        await database?.remove();
    });

    it('loses nothing, keeps the order, and leaves the Celery workers running', async (t) => {
        const python = await pythonWith('sqs'), dice = random(SEED), newDice = () => random(dice.below(2 ** 32));
        for (const host of hosts) {
            host.handler = await startHandler(t, ({ body }, response) => {
                if (String(body).startsWith('task-')) received.add(String(body));
                if (received.has(String(body))) response.end();
            });
            host.produce = startProducer(host.clients, [python, 'celery_app.py']);
            host.celery = host.clients.start([python, '-m', 'celery', '-A', 'celery_app', 'worker', '--concurrency=2'], { HANDLER: host.handler.url });
        }
        await everyWorkerPolls('before');
        const consumers = hosts.flatMap((host) => ['standard', 'standard', 'fifo', 'fifo']
            .map((kind) => consume(newDice(), host, kind).catch((error) => violations.push(error.stack))));

        for (const [round, strike] of faults(dice).entries()) {
            const names = (prefix, count) => range(count).map((i) => `${prefix}-${round}-${i}`);
            const moment = accepted.size + 20 + dice.below(200);
            const reached = new Promise((resolve) => (onAccept = () => accepted.size >= moment && resolve()));
            await Promise.all([
                sendStandard(newDice(), names('standard', PER_ROUND.standard)),
                ...range(GROUPS).map((group) => sendToGroup(newDice(), group)),
                ...hosts.map((host, i) => sendTasks(host, names(`task-${i}`, PER_ROUND.celery / hosts.length))),
                reached.then(strike),
            ]);
            assert.deepEqual(violations, []);
        }

        assert.equal(accepted.size, 5000);
        const missing = () => [...accepted].filter((body) => !received.has(body));
        await until(() => violations.length > 0 || missing().length === 0,
            () => `every message arrives; ${missing().length} did not: ${missing().slice(0, 20)}\n${hosts.map(({ celery }) => celery.output())}`, PATIENCE_MS);
        assert.deepEqual(violations, []);
        await everyWorkerPolls('after');
        for (const kind of Object.keys(PER_ROUND)) await holds((action, input) => hosts[0].sqs.ok(action, input), urls[kind], 0);
        running = false;
        await Promise.all(consumers);
        assert.deepEqual(violations, []);
        t.diagnostic(JSON.stringify(counts));
    });
});
