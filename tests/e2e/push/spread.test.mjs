// The options spread and leaseScope: every writer sends a message for Default to the same partition.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import path from 'node:path';
import { describe, it } from 'node:test';
import { binaryPush, IDS } from '../../lib/binary_body.mjs';
import { deadLetters } from '../../lib/dead_letters.mjs';
import { AS_LAST_RESORT, useFarHost } from '../../lib/far_host.mjs';
import { hold } from '../../lib/hold.mjs';
import { checkout, run, signal } from '../../lib/instance.mjs';
import { stallSpreadPolls } from '../../lib/internals/host_knowledge.mjs';
import { wide } from '../../lib/jobs.mjs';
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

/* The transaction ids of a queue's `count` messages, which must all be jobs. */
async function storedJobs(queen, queue, count = ID_LIST.length) {
    await places(queen, queue, count);
    const { messages } = (await queen.pop(queue, { consumerGroup: unique(), subscriptionMode: 'all', ...wide(1000) })).json;
    assert.equal(new Set(messages.map((message) => message.partitionId)).size, count, queue);
    return messages.map((message) => message.transactionId);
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
            delay: (queue) => queen.pushItems(items(queue).map((item) => ({ ...item, delaySeconds: 0.01 }))),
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

        await Promise.all(Object.entries(writers).map(async ([name, write]) => {
            const queue = await spreadQueue({ spread: 0, leaseScope: 'message' });
            await write(queue);
            const order = name === 'timer' ? (ids) => [...ids].sort() : (ids) => ids;
            assert.deepEqual(order(await storedJobs(queen, queue)), order(ID_LIST), name);
            assert.deepEqual(statuses(await queen.pushItems(items(queue))), ['duplicate'], name);
        }));
    });

    /* Resolves to the partition that the replay names. */
    async function tickRunAndReplay(queue) {
        const source = unique();
        await put(c.queen, queue, 'k');
        await makeDue(c.instance, queue, 0);
        await c.queen.post(`/api/v1/schedules/${queue}/k/run`, {});
        await deadLetters(c.queen, source, ['dead']);
        const [letter] = (await c.queen.dlq({ queue: source })).json.messages;
        return (await c.queen.post(`/api/v1/dlq/${letter.id}/replay`, { queue })).json.partition;
    }

    it('applies to ticks and runs of schedules and to a replay into the queue', async () => {
        const [queue, jobs] = [await spreadQueue(), await spreadQueue({ spread: 0, leaseScope: 'message' })];
        assert.match(await tickRunAndReplay(queue), /^Default-\d$/);
        assert.equal(await tickRunAndReplay(jobs), 'Default');
        await storedJobs(c.queen, jobs, 3);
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
        const queue = await spreadQueue({ maxSize: ID_LIST.length });
        assert.deepEqual(statuses(await c.queen.pushItems(items(queue))), ['queued']);
        assert.equal((await c.queen.pushItems(items(queue, ['more']))).status, 429);
        assert.ok(!Object.values(await places(c.queen, queue)).includes('Default'));
    });
});

describe('jobs by the default profile, on a host with tenants and a key', () => {
    // Both hosts need the profile: either keeper may create the queue of a timer or of queen.push.
    const env = { QUEEN_DEFAULT_PROFILE: 'jobs', QUEEN_TENANCY_HEADER: 'true', QUEEN_ENCRYPTION_KEY: 'ab'.repeat(32) };
    const c = useQueen({ workers: 1, env: { ...env, QUEEN_PUSH_SPOOL_AFTER_MS: '0' } });
    const postgres = (command) => run(path.join(checkout, 'deploy/private-postgres.sh'), [command, c.instance.runDir], { env: c.instance.env });
    const far = useFarHost(c, { workers: 1, env });

    it('holds from the first message of a new queue, whoever creates it', async () => {
        await c.queen.pushItems(items('pushed'));
        await c.instance.psql(ID_LIST.map((id) => `select queen.push('sql', null, '1', '${id}')`).join(';'));
        await c.queen.post('/api/v1/timers', ID_LIST.map((txn) => ({ op: 'schedule', queue: 'timer', timerKey: txn, txn, delayMs: 0, data: 1 })));
        for (const queue of ['pushed', 'sql', 'timer']) {
            await storedJobs(c.queen, queue);
            assert.equal((await c.queen.configure(queue)).options.profile, 'jobs');
        }
    });

    it('a tenant can turn it off for its own queue', async () => {
        const tenant = { headers: { 'X-Queen-Tenant': randomUUID() } };
        await c.queen.post('/api/v1/configure', { queue: 'shared', options: { profile: 'none' } }, tenant);
        for (const options of [tenant, {}]) await c.queen.post('/api/v1/push', { items: items('shared') }, options);
        assert.equal((await c.queen.pop('shared', wide(1000), tenant)).json.partitionsClaimed, 1);
        await storedJobs(c.queen, 'shared');
    });

    it('holds once configure has answered, on hosts whose poll of the options is stuck', async (t) => {
        const sql = (text) => c.instance.psql(text);
        const changes = { on: [{ spread: 0 }, { spread: 7 }], wider: [{ spread: 2 }, { spread: 7 }], off: [{ spread: 7 }, { spread: 0 }],
            jobs: [{ leaseScope: 'partition' }, { leaseScope: 'message' }] };
        const configure = (step) => Promise.all(Object.entries(changes).map(([queue, options]) => c.queen.configure(queue, options[step])));
        await Promise.all([configure(0), c.queen.configure('sample', { spread: 7 })]);
        const release = await hold(c.instance, 'select pg_advisory_xact_lock(7)');
        t.after(release);
        const restore = await stallSpreadPolls(c.instance, 7);
        await until(async () => await sql("select count(*) from pg_stat_activity where wait_event = 'PgSleep'") === '2', 'both polls are stuck');
        await restore();
        await configure(1);
        for (const queue of Object.keys(changes)) {
            const transaction = { operations: [{ type: 'push', items: items(queue, ID_LIST.slice(12)) }] };
            assert.deepEqual(statuses(await far.queen.pushItems(items(queue, ID_LIST.slice(0, 12)))), ['queued']);
            assert.equal((await c.queen.post('/api/v1/transaction', transaction)).json.success, true);
        }
        await release();
        await c.queen.pushItems(items('sample'));
        for (const queue of ['on', 'wider']) assert.deepEqual(await places(c.queen, queue), await places(c.queen, 'sample'), queue);
        assert.deepEqual([...new Set(Object.values(await places(c.queen, 'off')))], ['Default']);
        await storedJobs(c.queen, 'jobs');
        for (const queue of Object.keys(changes)) assert.deepEqual(statuses(await far.queen.pushItems(items(queue))), ['duplicate']);
    });

    it('the spool spreads what a worker took before it knew the option', async () => {
        await c.queen.configure('secret', { encryptionEnabled: true, spread: 7 });
        await postgres('stop');
        assert.deepEqual(statuses(await c.queen.pushItems(items('secret', ID_LIST.slice(0, 8)))), ['buffered']);
        signal(c.instance.pids().worker, 'SIGKILL');
        await until(async () => {
            const answer = await c.queen.post('/api/v1/push', { items: [...items('secret'), ...items('spooled')] }, AS_LAST_RESORT);
            return answer.status === 201 && statuses(answer)[0] === 'buffered';
        }, 'a new worker spools');
        await postgres('start');
        await until(async () => (await c.queen.get('/api/v1/system/maintenance')).json.bufferedMessages === 0, 'the spool is empty');
        await c.queen.configure('direct', { spread: 7 });
        await c.queen.pushItems(items('direct'));
        assert.deepEqual(await places(c.queen, 'secret'), await places(c.queen, 'direct'));
        assert.deepEqual(await storedJobs(c.queen, 'spooled'), ID_LIST);
        assert.equal((await c.queen.pop('secret')).json.messages[0].data, 1);
    });
});
