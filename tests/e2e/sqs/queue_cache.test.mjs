// What looking up a queue costs, and how it fares when PostgreSQL is slow or away, or a deletion is cut short.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { startInstance } from '../../lib/instance.mjs';
import { countLoad } from '../../lib/internals/load_counts.mjs';
import { NamedTimers, SQS_PATIENCE, SQS_TRUST } from '../../lib/internals/named_timers.mjs';
import { closeSqsQueue, holdSqsLookups, SQS_ATTRIBUTES, SQS_LIST, SQS_LOOKUP } from '../../lib/internals/sqs_queues.mjs';
import { COUNTING, startCounting } from '../../lib/internals/statement_counts.mjs';
import { databaseUrl, startPostgres } from '../../lib/postgres.mjs';
import { Queen, unique, until } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';
import { Sqs } from '../../lib/sqs.mjs';

describe('looking up a queue', () => {
    let server, queen, sqs;
    const look = (QueueName) => sqs.call('GetQueueUrl', { QueueName });
    const timers = new NamedTimers();

    before(async () => {
        server = await startPostgres(COUNTING);
        await startCounting(server);
        const env = { QUEEN_SQS: 'true', QUEEN_TENANCY_HEADER: 'true', QUEEN_DATABASE_URL: databaseUrl([server]), ...timers.env };
        queen = new Queen(await startInstance({ workers: 1, env }));
        sqs = new Sqs(queen);
    }, { timeout: 120000 });
    after(async () => {
        queen?.close();
        await queen?.instance.stop();
        await server?.remove();
    });

    it('costs one statement while the worker trusts its copy, however many requests ask', async (t) => {
        t.after(timers.hold(SQS_TRUST));
        const { name } = await sqs.create();
        const { statements } = await countLoad(server, async () => {
            for (let round = 0; round < 5; round++) await Promise.all(Array.from({ length: 20 }, () => sqs.ok('GetQueueUrl', { QueueName: name })));
        });
        assert.equal(statements[SQS_LOOKUP], 1);
    });

    it('trusts a copy for at least a second, but not for ever', async () => {
        const { name } = await sqs.create(), began = performance.now();
        assert.equal((await look(name)).status, 200);
        await closeSqsQueue(server, name, 900);
        await until(async () => (await look(name)).code === 'QueueDoesNotExist', 'the worker looks again');
        assert.ok(performance.now() - began >= 999);
    });

    it('uses an old copy only once it has waited for a slow look-up in vain', async (t) => {
        t.after(timers.skip(SQS_TRUST));
        const { name } = await sqs.create();
        await look(name);
        await closeSqsQueue(server, name, 900);
        const held = await holdSqsLookups(server), endHold = timers.hold(SQS_PATIENCE), patient = look(name);
        await until(held.isReached, 'a look-up has begun');
        await quiet(server, queen.instance);
        endHold();
        const began = performance.now(), ordinary = await look(name), waitedMs = performance.now() - began;
        await held.release();
        assert.deepEqual([ordinary.status, waitedMs >= 900, (await patient).code], [200, true, 'QueueDoesNotExist']);
    });

    it('reads one row for attributes, and no more rows for the counts of a larger backlog', async () => {
        const { name, QueueUrl } = await sqs.create();
        const rows = async (attribute) => (await countLoad(server, () => sqs.ok('GetQueueAttributes', { QueueUrl, AttributeNames: [attribute] })))
            .byKind[SQS_ATTRIBUTES].fetched;
        const grow = (length) => queen.pushItems(Array.from({ length }, () => ({ queue: name, payload: 1 })));
        await grow(10);
        await queen.pop(name, { batch: 1, leaseSeconds: 900 });
        const small = await rows('All');
        for (let i = 0; i < 100; i++) await grow(20);
        assert.equal(await rows('VisibilityTimeout'), 1);
        const large = await rows('All');
        assert.ok(large < small + 20, `${small} rows, then ${large}`);
    });

    it('lists a page or a prefix without reading the other queues, nor those of other tenants', async () => {
        const tenants = [{}, { 'X-Queen-Tenant': '11111111-1111-4111-8111-111111111111' }], names = ['-a1', '-a2', '-b1', '-b2', 'zz'];
        const create = (queues) => Promise.all(tenants.map((headers) => queen.post('/api/v1/push', { items: queues.map((queue) => ({ queue, payload: 1 })) }, { headers })));
        async function listAll() {
            for (const client of tenants.map((headers) => sqs.with({ headers }))) {
                const first = await client.ok('ListQueues', { MaxResults: 2 }), second = await client.ok('ListQueues', { MaxResults: 1, NextToken: first.NextToken });
                const prefixed = await Promise.all(['-b2', 'z', '1'].map((QueueNamePrefix) => client.ok('ListQueues', { QueueNamePrefix })));
                assert.deepEqual([first, second, ...prefixed].flatMap(({ QueueUrls }) => QueueUrls ?? []), names.map((name) => sqs.url(name)));
            }
        }
        const rows = async () => (await countLoad(server, listAll)).byKind[SQS_LIST].fetched;
        await create(names);
        const small = await rows();
        await create(Array.from({ length: 50 }, (_, i) => `other-${i}`));
        assert.equal(await rows(), small);
    });

    it('does not tell a request that a queue is missing by a statement that began before it', async () => {
        const name = unique(), held = await holdSqsLookups(server), early = look(name);
        await until(held.isReached, 'a look-up has begun');
        await queen.push(name, ['a']);
        const late = look(name);
        await quiet(server, queen.instance);
        await held.release();
        assert.deepEqual([(await early).code, (await late).status], ['QueueDoesNotExist', 200]);
    });

    it('serves what it knows while PostgreSQL is frozen or down, and then notices a deletion', async (t) => {
        t.after(timers.skip(SQS_TRUST));
        const { name, QueueUrl } = await sqs.create();
        await look(name);
        await server.signal('SIGSTOP');
        const frozen = await look(name).finally(() => server.signal('SIGCONT'));
        assert.equal(frozen.status, 200);

        await server.ctl('stop', '-m', 'fast');
        await sqs.ok('SendMessage', { QueueUrl, MessageBody: 'spooled' });
        const unknown = look(unique());
        await server.ctl('start');
        assert.match((await unknown).code, /^(QueueDoesNotExist|ServiceUnavailable)$/);
        await until(async () => (await queen.pop(name)).text.includes('"data":"spooled"'), 'the message has arrived');
        await queen.delete(name);
        await until(async () => (await look(name)).code === 'QueueDoesNotExist', 'the worker knows of the deletion');
    });

    it('CreateQueue does not adopt a queue that is being deleted', async () => {
        const QueueName = unique();
        await queen.pushItems([{ queue: QueueName, payload: 1, delaySeconds: 900 }]);
        await closeSqsQueue(server, QueueName, 900);
        assert.equal((await sqs.call('CreateQueue', { QueueName })).code, 'QueueDeletedRecently');
    });

    it('a deletion that was cut short loses nothing, and a repeat finishes it', async (t) => {
        t.after(timers.skip(SQS_TRUST));
        const { name, QueueUrl } = await sqs.create({ FifoQueue: 'true' });
        await queen.push(name, ['a']);
        await closeSqsQueue(server, name, 900);
        assert.equal((await look(name)).code, 'QueueDoesNotExist');
        assert.deepEqual(await sqs.ok('ListQueues', { QueueNamePrefix: name }), {});
        assert.equal((await sqs.call('CreateQueue', { QueueName: name })).code, 'QueueDeletedRecently');
        await closeSqsQueue(server, name, -1);
        assert.equal((await sqs.ok('GetQueueAttributes', { QueueUrl, AttributeNames: ['All'] })).Attributes.ApproximateNumberOfMessages, '1');
        await closeSqsQueue(server, name, 900);
        await sqs.ok('DeleteQueue', { QueueUrl });
        assert.equal((await queen.get(`/api/v1/resources/queues/${name}`)).status, 404);
    });
});
