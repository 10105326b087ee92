// Hosts of 0.4.0 and 0.3.0 store retries and work off jobs. They stop, and the current build migrates their database, is killed halfway, and then takes over.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { startInstance } from '../../lib/instance.mjs';
import { encryptedQueues } from '../../lib/internals/stored_queue.mjs';
import { JobLoad } from '../../lib/job_load.mjs';
import { ackOf, hastenJobs, HOUR, jobIds, retryPauses, workOff } from '../../lib/jobs.mjs';
import { conversionIsDue, countLeftovers, damageRetries, dropPartition, groupId, holdConversion, partitionRests, retriesFired, RETRY_RELEASE } from '../../lib/old_retries.mjs';
import { databaseUrl, startPostgres } from '../../lib/postgres.mjs';
import { Batch, Queen, until } from '../../lib/queen.mjs';
import { startQueenctl } from '../../lib/queenctl.mjs';
import { importRelease, skipUnlessBuilt } from '../../lib/release.mjs';

const SETTINGS = { QUEEN_ACK_REGISTRY_MB: '8', QUEEN_TENANCY_HEADER: 'true', QUEEN_ENCRYPTION_KEY: 'a1'.repeat(32) };
const TENANT = { headers: { 'X-Queen-Tenant': '11111111-1111-4111-8111-111111111111' } };
const A = { consumerGroup: 'a', subscriptionMode: 'all', leaseSeconds: HOUR };
const B = { ...A, consumerGroup: 'b' };
const NEWCOMER = { ...A, consumerGroup: 'newcomer', batch: 10, partitions: 10 };
const WAIT = { waitMs: 20000 };
const ERROR = `line 1\n${'  at f\n'.repeat(200)}"żółć" \u0000`;

let old, older, current; // hosts of 0.4.0, 0.3.0 and this build
const served = []; // queues in which the group b has completed everything, and a has only retries left

function succeeded(answer) {
    assert.ok(answer.status < 300 && [answer.json].flat().every((result) => result.success !== false), answer.text);
    return answer.json;
}

const assertHas = (actual, wanted) => assert.deepEqual(actual, { ...actual, ...wanted });
const pending = async (queue, group) => (await current.get(`/api/v1/resources/queues/${queue}/depth?group=${group}`)).json.pending;
const letters = async (host, queue) => (await host.dlq({ queue })).json.messages;
const nack = async (batch, status, rest) => succeeded(await batch.queen.ackBatch(batch.messages.map((m) => ackOf(m, status, rest)), batch.consumerGroup));
const retry = (queue, id, host = current) => host.take(queue, [id], A, WAIT);

/* Resolves to the first delivery to the group a. */
async function deliver(queue, ids, options) {
    await old.configure(queue, { retryMode: 'later', retryDelay: 0, ...options });
    await old.push(queue, ids, 'p');
    await (await old.take(queue, ids, { ...B, batch: ids.length })).complete();
    served.push(queue);
    return old.take(queue, ids, { ...A, batch: ids.length });
}

/* The retry is the delivered message, in its own place. */
function assertRetryOf(batch, first, deliveryAttempt, lastError) {
    const { id, partitionId, offset, createdAt, data } = first.messages.find((m) => m.transactionId === batch.messages[0].transactionId);
    assertHas(batch.messages[0], { id, partition: 'p', partitionId, offset, createdAt, data, deliveryAttempt, ...(lastError && { lastError }) });
}

// Each writes with the releases, and returns the check that runs on the current build.
const DATA = {
    async 'a waiting retry, with its time, its error and what is left of its budget'() {
        const first = await deliver('waiting', ['x'], { retryLimit: 2 });
        await nack(first, 'failed');
        const second = await retry('waiting', 'x', old);
        await nack(second, 'failed', { error: ERROR, delaySeconds: HOUR });
        return async () => {
            await current.nothing('waiting', A);
            assert.deepEqual(await retryPauses(current.instance, 'waiting').then((pauses) => pauses.map(Math.round)), [HOUR]);
            assert.equal(await pending('waiting', 'a'), 1);
            await hastenJobs(current, 'waiting');
            const third = await retry('waiting', 'x');
            assertRetryOf(third, first, 3);
            assert.match(third.messages[0].lastError, /^line 1\n( {2}at f\n){200}"żółć" .$/);
            assert.equal((await nack(third, 'failed'))[0].dlq, true);
            assertHas((await letters(current, 'waiting'))[0], { transactionId: 'x', consumerGroup: 'a', retryCount: 2, data: { t: 'x' } });
        };
    },

    async 'due retries, but not one that was completed'() {
        const ids = jobIds(4), first = await deliver('due', ids);
        await nack(first, 'failed', { error: 'boom' });
        await retriesFired(old.instance);
        const done = new Batch(old, (await old.pop('due', A)).json);
        await done.complete();
        return async () => {
            const open = ids.filter((id) => id !== done.messages[0].transactionId);
            assert.equal(await pending('due', 'a'), open.length);
            for (const id of open) {
                const batch = await retry('due', id);
                assertRetryOf(batch, first, 2, 'boom');
                await batch.complete();
            }
            await current.take('due', ids, NEWCOMER);
            await current.nothing('due', NEWCOMER);
        };
    },

    async 'a leased retry, which comes back when its lease ends'() {
        const first = await deliver('leased', ['x', 'y']);
        await nack(first, 'failed', { error: 'boom' });
        await retriesFired(old.instance);
        const { messages: [leased] } = (await old.pop('leased', A)).json;
        return async () => {
            assert.equal((await current.ack(ackOf(leased, 'completed'))).json[0].success, false);
            await (await retry('leased', leased.transactionId === 'x' ? 'y' : 'x')).complete();
            await current.nothing('leased', A);
            await hastenJobs(current, 'leased');
            const batch = await retry('leased', leased.transactionId);
            assertRetryOf(batch, first, 3, 'boom');
            await batch.complete();
        };
    },

    async 'replays with onlyFailedGroup'() {
        const ids = ['single', 'bulk'];
        await nack(await deliver('replayed', ids), 'dlq');
        const letterIds = Object.fromEntries((await letters(old, 'replayed')).map((letter) => [letter.transactionId, letter.id]));
        succeeded(await old.post(`/api/v1/dlq/${letterIds.single}/replay`, { onlyFailedGroup: true }));
        succeeded(await old.post('/api/v1/dlq/replay', { queue: 'replayed', onlyFailedGroup: true }));
        return async () => {
            for (const id of ids) {
                const batch = await retry('replayed', `dlq:${letterIds[id]}`);
                assertHas(batch.messages[0], { partition: 'p', deliveryAttempt: 1, data: { t: id } });
                assert.equal(batch.messages[0].replayOf.transactionId, id);
                await batch.complete();
            }
        };
    },

    async "a tenant's encrypted retries, with their headers"() {
        const item = { queue: 'secret', payload: { long: 'secret '.repeat(2000) }, headers: { h: 'v' }, traceId: '0198f2c1-9a7b-7d20-8e31-4c5d6e7f8a90' };
        const pop = (host) => host.pop('secret', { ...A, batch: 2, wait: true }, TENANT).then(succeeded);
        succeeded(await old.post('/api/v1/configure', { queue: 'secret', options: { retryMode: 'later', encryptionEnabled: true } }, TENANT));
        succeeded(await old.post('/api/v1/push', { items: [item, item] }, TENANT));
        const { messages } = await pop(old);
        succeeded(await old.ackBatch(messages.map((m, i) => ackOf(m, 'failed', { delaySeconds: i * HOUR })), 'a', TENANT));
        return async () => {
            await current.nothing('secret', A);
            const [storedName] = await encryptedQueues(current.instance);
            await hastenJobs({ instance: current.instance, configure() {} }, storedName);
            for (const { id } of messages) {
                const [message] = (await pop(current)).messages;
                assertHas(message, { id, data: item.payload, headers: item.headers, traceId: item.traceId, deliveryAttempt: 2 });
                succeeded(await current.ack(ackOf(message, 'completed'), TENANT));
            }
        };
    },

    async 'a retry and a dead letter whose partition is gone, beside new messages at their offsets'() {
        const first = await deliver('orphaned', ['x', 'y']);
        succeeded(await old.ackBatch(first.messages.map((m, i) => ackOf(m, 'failed', { delaySeconds: i * HOUR })), 'a'));
        await dropPartition(old.instance, first.partitionId);
        await nack(await retry('orphaned', 'x', old), 'dlq');
        return async () => {
            assert.equal(await pending('orphaned', 'a'), 1);
            await current.push('orphaned', ['new x', 'new y'], 'p');
            await nack(await current.take('orphaned', ['new x', 'new y'], { ...A, batch: 2 }), 'failed');
            await hastenJobs(current, 'orphaned');
            assert.deepEqual((await workOff(current, 'orphaned', 3, A)).flat().sort(), ['new x', 'new y', 'y']);
            await (await current.take('orphaned', ['new x', 'new y'], { ...B, batch: 2 })).complete();
            const [letter] = await letters(current, 'orphaned');
            assertHas(letter, { transactionId: 'x', partition: 'p', data: { t: 'x' } });
            succeeded(await current.post(`/api/v1/dlq/${letter.id}/replay`, { onlyFailedGroup: true }));
            await (await retry('orphaned', `dlq:${letter.id}`)).complete();
        };
    },

    async 'a damaged retry, as a dead letter'() {
        await nack(await deliver('damaged', ['x']), 'failed');
        await retriesFired(old.instance);
        await damageRetries(old.instance, 'damaged');
        return async () => {
            await current.nothing('damaged', A);
            await until(async () => (await letters(current, 'damaged')).length === 1, 'the dead letter');
        };
    },

    async 'no retry of a removed group'() {
        const first = await deliver('removed', ['x', 'y']);
        succeeded(await old.ackBatch(first.messages.map((m, i) => ackOf(m, 'failed', { delaySeconds: i * HOUR })), 'a'));
        await retriesFired(old.instance);
        succeeded(await old.request('DELETE', '/api/v1/consumer-groups/a/queues/removed'));
        await (await old.take('removed', ['x', 'y'], { ...A, batch: 2 })).complete();
        return async () => assert.equal(await pending('removed', 'a'), 0);
    },

    async 'the messages and timers that a user of 0.3.0 has put into partitions named __RETRY_'() {
        await deliver('named', ['x']).then((batch) => batch.complete());
        const names = ['999999', await groupId(old.instance, 'named', 'a')].map((id) => `__RETRY_${id}__p`);
        for (const name of names) await older.push('named', [name], name);
        const timer = (delayMs) => ({ op: 'schedule', queue: 'named', partition: names[0], timerKey: 'k', txn: 'timer', delayMs, payload: btoa('1') });
        succeeded(await older.post('/api/v1/timers', { operations: [timer(1000 * HOUR)] }));
        await old.nothing('named', B);
        served.splice(served.indexOf('named'), 1);
        return async () => {
            assert.equal((await current.get('/api/v1/timers/named/k')).json.partition, names[0]);
            for (const group of [A, B]) {
                assert.equal(await pending('named', group.consumerGroup), 2);
                const { messages } = (await current.pop('named', { ...group, batch: 2, partitions: 2 })).json;
                assert.deepEqual(messages.map((m) => m.partition).sort(), [...names].sort());
            }
        };
    },

    async 'more retries than one step converts'() {
        const ids = jobIds(1100);
        const first = await deliver('many', ids);
        succeeded(await old.ackBatch(first.messages.map((m, i) => ackOf(m, 'failed', { delaySeconds: i % 2 * HOUR })), 'a'));
        return async () => {
            assert.equal(await pending('many', 'a'), ids.length);
            assert.equal((await retryPauses(current.instance, 'many')).length, ids.length / 2);
            succeeded(await current.post('/api/v1/consumer-groups/a/queues/many/seek', { toEnd: true }));
        };
    },
};

async function assertNothingFor(host, groups) {
    for (const queue of served) for (const group of groups) await host.nothing(queue, group);
}

const skip = skipUnlessBuilt('6ce9280', 'the upgrade test of retries');
const checks = {};
let server, env, load;

before(async () => {
    if (skip) return;
    server = await startPostgres({ max_prepared_transactions: 1 });
    env = { ...SETTINGS, QUEEN_DATABASE_URL: databaseUrl([server]) };
    old = new Queen(await (await importRelease(RETRY_RELEASE)).startInstance({ workers: 1, env: { ...env, QUEEN_BUILD_DIR: '' } }));
    older = new Queen(await (await importRelease('6ce9280')).startInstance({ workers: 1, env: { ...env, QUEEN_BUILD_DIR: '' } }));
    for (const [name, write] of Object.entries(DATA)) checks[name] = await write();
    await retriesFired(old.instance);
    await old.configure('load', { profile: 'jobs', retryDelay: 20, retryBackoff: 1, retryLimit: 100, maxDeliveries: 100 });
    load = new JobLoad('load');
    load.produce(old);
    load.produce(older);
    load.consume(old, 3);
    await load.advance(10);
    await load.push(old, 'twice');
    await load.stop();
    await partitionRests(old.instance, '__RETRY_999999__p');
    for (const host of [old, older]) await host.instance.down();
}, { timeout: 600000 });

after(async () => {
    await load?.stop();
    for (const host of [current, older, old]) {
        host?.close();
        await host?.instance.stop();
    }
    await server?.remove();
});

describe('the migration', { skip }, () => {
    it('gives no retry to another group when migrate is killed before the conversion', async () => {
        const release = await holdConversion(old.instance);
        const migration = startQueenctl(env.QUEEN_DATABASE_URL, ['migrate']);
        try {
            await until(() => conversionIsDue(old.instance), migration.output, 120000);
        } finally {
            migration.child.kill('SIGKILL');
            await migration.ended;
            await release();
        }
        // A host would finish the conversion at its start.
        assert.equal(await server.psql(`select count(*) from unnest('{${served}}'::text[]) as q, unnest('{a,b}'::text[]) as g,
            queen.log_pop_multi_v1(array[q], '{null}', array[g], '{1}', '{1}', '{60}', '{w}', '{f}', '{all}', '{""}') where take > 0`), '0');
        assert.ok(await conversionIsDue(old.instance));
    });

    it('converts the retries when a host starts', async () => {
        current = new Queen(await startInstance({ workers: 1, env }));
        assert.equal(await countLeftovers(old.instance), 0);
        await assertNothingFor(current, [B]);
    });
});

describe('a job queue whose hosts have stopped under load', { skip }, () => {
    it('stays spread and keeps its deduplication, also when the profile is sent again', async () => {
        load.resume();
        load.produce(current);
        load.consume(current, 2);
        await load.advance(10);
        assertHas((await current.configure('load', { profile: 'jobs' })).options, { spread: 1024 });
        assert.equal(await load.push(current, 'twice'), 'duplicate');
    });

    it('does each job once, also across the move to job leases', async () => {
        assertHas((await current.configure('load', { spread: null })).options, { spread: 0, leaseScope: 'message' });
        await load.advance(15);
        await load.finish();
        assert.ok(load.hostsWithJobs.has(current));
        for (const group of JobLoad.GROUPS) await until(async () => await pending('load', group) === 0, `nothing is pending for ${group}`);
        assert.deepEqual(await letters(current, 'load'), []);
    });
});

describe(`an upgrade from ${RETRY_RELEASE} keeps`, { skip }, () => {
    for (const name of Object.keys(DATA)) it(name, () => checks[name]());

    it('nothing else to deliver', async () => {
        await assertNothingFor(current, [A, B]);
        for (const queue of served) assert.deepEqual([queue, await pending(queue, 'a'), await pending(queue, 'b')], [queue, 0, 0]);
    });
});
