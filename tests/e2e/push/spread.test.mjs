// The option spread: every writer sends a message for Default to the same partition.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import path from 'node:path';
import { describe, it } from 'node:test';
import { binaryPush, IDS } from '../../lib/binary_body.mjs';
import { deadLetters } from '../../lib/dead_letters.mjs';
import { checkout, run, signal } from '../../lib/instance.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { makeDue, put } from '../../lib/schedules.mjs';

const ID_LIST = Array.from({ length: 24 }, (_, i) => `job-${i}`);
const items = (queue, ids = ID_LIST) => ids.map((transactionId) => ({ queue, transactionId, payload: 1 }));
const statuses = (answer) => [...new Set(answer.json.map((result) => result.status))];

/* The partition of each transaction id, once the queue stores exactly `count` messages. */
async function places(queen, queue, count = ID_LIST.length, options = {}) {
    let messages;
    await until(async () => {
        messages = (await queen.get(`/api/v1/messages?queue=${queue}&limit=1000`, options)).json.messages ?? [];
        return messages.length >= count;
    }, `${queue} stores ${count} messages`);
    assert.equal(messages.length, count);
    return Object.fromEntries(messages.map((message) => [message.transactionId, message.partition]));
}

describe('spread', { concurrency: true }, () => {
    const c = useQueen();
    async function spreadQueue(options) {
        const queue = unique();
        await c.queen.configure(queue, { spread: 7, ...options });
        return queue;
    }

    it('every writer chooses the same partition, in C and in SQL', async () => {
        const { queen } = c;
        const transact = (body) => queen.post('/api/v1/transaction', body);
        const source = unique();
        await queen.push(source, ID_LIST);
        const { partitionId } = await queen.take(source, ID_LIST, { batch: 100 });
        const stream = await queen.post('/streams/v1/queries', { name: unique(), source_queue: source, config_hash: 'h' });
        const writers = {
            json: (queue) => queen.pushItems(items(queue)),
            binary: (queue) => queen.post('/api/v1/push',
                binaryPush(IDS, [queue, 'Default', ID_LIST.map((transactionId) => ({ transactionId, payload: '1' }))])),
            transaction: (queue) => transact({ operations: [{ type: 'push', items: items(queue) }] }),
            link: (queue) => transact({ operations: ID_LIST.map((_, offset) => ({ type: 'link', queue, from: { partitionId, offset } })) }),
            sink: (queue) => queen.post('/streams/v1/cycle',
                { query_id: stream.json.query_id, partition_id: partitionId, consumer_group: 'g', push_items: items(queue) }),
            sql: (queue) => c.instance.psql(ID_LIST.map((id) => `select queen.push('${queue}', null, '1', '${id}')`).join(';')),
            timer: (queue) => queen.post('/api/v1/timers',
                ID_LIST.map((txn) => ({ op: 'schedule', queue, timerKey: txn, txn, delayMs: 0, data: 1 }))),
        };
        const found = await Promise.all(Object.entries(writers).map(async ([name, write]) => {
            const queue = await spreadQueue();
            await write(queue);
            const where = await places(queen, queue);
            assert.deepEqual(statuses(await queen.pushItems(items(queue))), ['duplicate'], name);
            return [name, where];
        }));
        const [[, first]] = found;
        assert.deepEqual([...new Set(Object.values(first))].sort(), [0, 1, 2, 3, 4, 5, 6].map((k) => `Default-${k}`));
        for (const [name, where] of found) assert.deepEqual(where, first, name);
    });

    it('applies to ticks and runs of schedules and to a replay into the queue', async () => {
        const [queue, source] = [await spreadQueue(), unique()];
        await put(c.queen, queue, 'k');
        await makeDue(c.instance, queue, 0);
        await c.queen.post(`/api/v1/schedules/${queue}/k/run`, {});
        await deadLetters(c.queen, source, ['dead']);
        const [letter] = (await c.queen.dlq({ queue: source })).json.messages;
        assert.match((await c.queen.post(`/api/v1/dlq/${letter.id}/replay`, { queue })).json.partition, /^Default-\d$/);
        const ids = Object.keys(await places(c.queen, queue, 3));
        assert.deepEqual(statuses(await c.queen.pushItems(items(queue, ids))), ['duplicate']);
    });

    it('queen.push drops only the duplicates among its messages', async () => {
        const queue = await spreadQueue();
        await c.queen.pushItems(items(queue, ID_LIST.filter((_, i) => i % 3 === 1)));
        await c.instance.psql(ID_LIST.map((id) => `select queen.push('${queue}', null, '1', '${id}')`).join(';'));
        assert.deepEqual(Object.keys(await places(c.queen, queue)).sort(), [...ID_LIST].sort());
    });

    it('leaves named partitions alone, and loses nothing when it changes', async () => {
        const queue = unique();
        await c.queen.push(queue, ['before']);
        await c.queen.configure(queue, { spread: 1 });
        await c.queen.push(queue, ['during']);
        await c.queen.push(queue, ['named'], 'p');
        await c.queen.configure(queue, { spread: 0 });
        await c.queen.push(queue, ['after']);
        assert.deepEqual(await places(c.queen, queue, 4), { before: 'Default', during: 'Default-0', named: 'p', after: 'Default' });
        assert.equal((await c.queen.pop(queue, { batch: 10, partitions: 10 })).json.messages.length, 4);
    });

    it('ends with its queue', async () => {
        const queue = await spreadQueue();
        await c.queen.delete(queue);
        await c.queen.push(queue, ['a']);
        assert.deepEqual(await places(c.queen, queue, 1), { a: 'Default' });
    });

    it('maxSize counts all partitions', async () => {
        const queue = await spreadQueue({ maxSize: ID_LIST.length, enforce: ['maxSize'] });
        assert.deepEqual(statuses(await c.queen.pushItems(items(queue))), ['queued']);
        assert.equal((await c.queen.pushItems(items(queue, ['more']))).status, 429);
        assert.ok(!Object.values(await places(c.queen, queue)).includes('Default'));
    });
});

describe('spread by the default profile, on a host with tenants and a key', () => {
    const c = useQueen({ workers: 1, env: {
        QUEEN_DEFAULT_PROFILE: 'jobs', QUEEN_PUSH_SPOOL_AFTER_MS: '0', QUEEN_TENANCY_HEADER: 'true', QUEEN_ENCRYPTION_KEY: 'ab'.repeat(32),
    } });
    const postgres = (command) => run(path.join(checkout, 'deploy/private-postgres.sh'), [command, c.instance.runDir], { env: c.instance.env });
    let expected;

    it('holds from the first message of a new queue, whoever creates it', async () => {
        await c.queen.pushItems(items('pushed'));
        expected = await places(c.queen, 'pushed');
        assert.ok(new Set(Object.values(expected)).size > 12);
        await c.instance.psql(ID_LIST.map((id) => `select queen.push('sql', null, '1', '${id}')`).join(';'));
        await c.queen.post('/api/v1/timers', ID_LIST.map((txn) => ({ op: 'schedule', queue: 'timer', timerKey: txn, txn, delayMs: 0, data: 1 })));
        for (const queue of ['sql', 'timer']) {
            assert.deepEqual(await places(c.queen, queue), expected, queue);
            assert.equal((await c.queen.configure(queue)).options.profile, 'jobs');
        }
    });

    it('a tenant can turn it off for its own queue', async () => {
        const tenant = { headers: { 'X-Queen-Tenant': randomUUID() } };
        await c.queen.post('/api/v1/configure', { queue: 'shared', options: { profile: 'none' } }, tenant);
        for (const options of [tenant, {}]) await c.queen.post('/api/v1/push', { items: items('shared') }, options);
        assert.deepEqual([...new Set(Object.values(await places(c.queen, 'shared', ID_LIST.length, tenant)))], ['Default']);
        assert.deepEqual(await places(c.queen, 'shared'), expected);
    });

    it('the spool spreads what a worker took before it knew the option', async () => {
        await c.queen.configure('secret', { encryptionEnabled: true });
        await postgres('stop');
        assert.deepEqual(statuses(await c.queen.pushItems(items('secret', ID_LIST.slice(0, 8)))), ['buffered']);
        signal(c.instance.pids().worker, 'SIGKILL');
        await until(async () => {
            const answer = await c.queen.pushItems([...items('secret'), ...items('spooled')]);
            return answer.status === 201 && statuses(answer)[0] === 'buffered';
        }, 'a new worker spools');
        await postgres('start');
        await until(async () => (await c.queen.get('/api/v1/system/maintenance')).json.bufferedMessages === 0, 'the spool is empty');
        for (const queue of ['secret', 'spooled']) assert.deepEqual(await places(c.queen, queue), expected, queue);
        assert.equal((await c.queen.pop('secret')).json.messages[0].data, 1);
    });
});
