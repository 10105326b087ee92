// A request with the header Queen-Task never creates an ordered queue.
import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { AS_LAST_RESORT, useFarHost } from '../../lib/far_host.mjs';
import { hold } from '../../lib/hold.mjs';
import { commitWaits, gateCommits, HOLD_COMMITS_SQL } from '../../lib/internals/late_commits.mjs';
import { duringOutage } from '../../lib/outage.mjs';
import { assertError, unique, until, useQueen } from '../../lib/queen.mjs';

const JOB_KINDS = {
    plain: {},
    delayed: { delaySeconds: 3600 },
    unique: { uniqueKey: 'key' },
    flow: { flow: { key: 'key', concurrency: 1 } },
};

describe('the requests of a task', () => {
    const c = useQueen({ workers: 1, env: { QUEEN_ENCRYPTION_KEY: 'ab'.repeat(32) } });
    const keyless = useFarHost(c, { workers: 1, env: { QUEEN_PUSH_SPOOL_AFTER_MS: '0' } });
    const patient = useFarHost(c, { workers: 1 });

    const send = (method, path, body, { task = 'plain', host = c } = {}) =>
        host.queen.request(method, `/api/v1/${path}`, { headers: { 'Queen-Task': task }, body: JSON.stringify(body) });
    const push = (queue, fields, options) => send('POST', 'push', { items: [{ queue, payload: 1, ...fields }] }, options);
    const create = (queue, options) => c.queen.post('/api/v1/definitions/create', { queues: { [queue]: { options } } });
    const optionsOf = async (queue) => (await c.queen.get(`/api/v1/resources/queues/${queue}`)).json.options;
    const assertNoQueue = ({ status, json, text }) => assert.deepEqual([status, json?.code], [404, 'no_such_queue'], text);

    /* The queue must have the message a. A repeat of it waits behind the spool, or joins it. */
    const untilDrained = (host, queue) => until(async () => {
        const { json } = await push(queue, { transactionId: 'a' }, { host });
        return json[0]?.status === 'duplicate';
    }, 'the spool has drained');

    describe('with a database', { concurrency: true }, () => {
        it('are refused until the queue exists', async () => {
            const queue = unique();
            const timer = { op: 'schedule', queue, timerKey: 'a', txn: 'a', delayMs: 3600000, payload: btoa('1') };
            const sendAll = () => Promise.all([
                ...Object.values(JOB_KINDS).map((fields) => push(queue, fields)),
                send('POST', 'timers', [timer]),
                send('PUT', `schedules/${queue}/hourly`, { everySeconds: 3600, payload: 1 }),
                send('POST', 'configure', { queue, options: { paused: true } }),
                send('GET', `pop/queue/${queue}`),
                send('POST', 'pop/queues?wait=true&timeout=1', { queues: [{ queue }] }),
            ]);
            (await sendAll()).forEach(assertNoQueue);
            assert.equal(await optionsOf(queue), undefined);

            await create(queue);
            for (const { status, text } of await sendAll()) assert.ok(status < 300, text);
        });

        for (const count of [1, 3]) {
            it(`end a parked poll and an ack's next when one of ${count} queues is deleted`, async () => {
                const queues = Array.from({ length: count }, () => ({ queue: unique() }));
                const { queue } = queues.at(-1);
                await Promise.all(queues.map((entry) => create(entry.queue)));
                await push(queue);
                const [{ transactionId, partitionId, leaseId }] = (await send('POST', 'pop/queues', { queues })).json.messages;
                const poll = send('POST', 'pop/queues?wait=true&timeout=60000', { queues });
                await c.queen.delete(queue);
                assertNoQueue(await poll);

                const acknowledgments = [{ transactionId, partitionId, leaseId, status: 'completed' }];
                const { next } = (await send('POST', 'ack/batch', { acknowledgments, next: { queues } })).json;
                assert.deepEqual(next?.messages ?? [], []);
                assert.equal(await optionsOf(queue), undefined);
            });
        }

        for (const [kind, fields] of Object.entries(JOB_KINDS)) {
            it(`leave no ordered queue if ${kind} jobs arrive during its deletion`, async () => {
                const queue = unique();
                await create(queue);
                let isDeleted = false;
                const deletion = c.queen.delete(queue).then(() => { isDeleted = true; });
                await until(async () => {
                    const answer = await push(queue, fields);
                    if (answer.status !== 201) assertNoQueue(answer);
                    return isDeleted;
                }, 'the queue is deleted');
                await deletion;

                await create(queue, { retryLimit: 20 });
                const { leaseScope, retryLimit } = await optionsOf(queue);
                assert.deepEqual([leaseScope, retryLimit], ['message', 20]);
            });
        }

        it('keep the order of an existing queue', async () => {
            const queue = unique();
            await c.queen.push(queue, ['a']);
            await push(queue, { transactionId: 'b' });
            await c.queen.take(queue, ['a', 'b'], { batch: 2, partitions: 1 });
        });

        it('store no plain text for an encrypted task, and warn of its plain queue', async () => {
            const queue = unique();
            await create(queue);
            const { warnings } = (await create(queue, { encryptionEnabled: true })).json;
            assert.match(warnings[0].text, /it is encrypted, but its queue is not/);

            await push(queue, {}, { task: 'encrypted' });
            const [{ partitionId, transactionId, data }] = (await c.queen.pop(queue)).json.messages;
            const stored = await c.queen.get(`/api/v1/messages/${partitionId}/${transactionId}`);
            assert.deepEqual([data, stored.json.isEncrypted], [1, true]);
            assertError(await push(queue, {}, { task: 'encrypted', host: keyless }), 503, /no QUEEN_ENCRYPTION_KEY/);
        });

        it('name one queue and a known kind of task', async () => {
            const items = [unique(), unique()].map((queue) => ({ queue, payload: 1 }));
            assertError(await send('POST', 'push', { items }), 400, /Queen-Task may write to only 1 queue/);
            assertError(await send('POST', 'push', { items }, { task: 'yes' }), 400, /Queen-Task must be plain or encrypted/);
        });
    });

    describe('whose commit follows the deletion of their queue', () => {
        const ordered = unique();
        const delayIn = (...queues) => c.queen.post('/api/v1/push', { items: queues.map((queue) => ({ queue, payload: 1, delaySeconds: 0.1 })) });
        before(async () => {
            await delayIn(ordered);
            await c.queen.pop(ordered, { wait: true });
            await gateCommits(c.instance);
        });

        // No push has a transactionId, with which it would lock its partition.
        for (const [what, write] of Object.entries({
            'a flow job': (queue) => push(queue, { flow: { key: unique(), concurrency: 1 } }),
            'a delayed job': (queue) => push(queue, { delaySeconds: 0.1 }),
            'a delayed job beside an ordered message': (queue) => delayIn(queue, ordered),
            'a timer': (queue) => send('POST', 'timers', [{ op: 'schedule', queue, timerKey: 'a', txn: 'a', delayMs: 100, payload: btoa('1') }]),
        })) {
            it(`create a job queue for ${what}`, async () => {
                const queue = unique();
                await create(queue);
                await push(queue, JOB_KINDS.delayed); // only the first timer locks its queue
                const release = await hold(c.instance, HOLD_COMMITS_SQL);
                const late = write(queue);
                await until(() => commitWaits(c.instance), 'the commit waits').then(() => c.queen.delete(queue)).finally(release);
                assert.ok((await late).status < 300);

                assert.equal((await until(() => optionsOf(queue), 'the job is due')).leaseScope, 'message');
                assert.deepEqual((await c.queen.pop(queue)).json.messages.map(({ data }) => data), [1]);
            });
        }
    });

    it('ask nothing more of the database for a push to a job queue', async () => {
        const queue = unique();
        await create(queue);
        keyless.relay.cut('task_queue', 'before');
        assert.equal((await push(queue, {}, { host: keyless })).status, 201);
        assert.equal(keyless.relay.hits, 0);
        await push(unique(), {}, { host: keyless });
        assert.equal(keyless.relay.hits, 1);
    });

    it('create a job queue through the spool, and leave an ordered queue ordered', async () => {
        const [missing, ordered] = [unique(), unique()];
        await c.queen.configure(ordered);
        await duringOutage(keyless, async () => {
            for (const queue of [missing, ordered]) {
                const { json } = await push(queue, { transactionId: 'a' }, { host: keyless });
                assert.equal(json[0].status, 'buffered');
            }
        });
        const replayed = await until(() => optionsOf(missing), 'the spool has drained');
        assert.equal(replayed.leaseScope, 'message');
        await create(missing, { retryLimit: 20 });
        assert.equal((await optionsOf(missing)).retryLimit, 20);
        for (const queue of [missing, ordered]) await c.queen.take(queue, ['a'], {}, { waitMs: 30000 });
        assert.notEqual((await optionsOf(ordered)).leaseScope, 'message');
    });

    it('keep the order and the deduplication of an ordered queue through the spool', async () => {
        const queue = unique();
        await c.queen.push(queue, ['a']);
        await duringOutage(keyless, async () => {
            for (const transactionId of 'ab') await push(queue, { transactionId }, { host: keyless });
            await keyless.queen.post('/api/v1/push', { items: [{ queue, transactionId: 'c', payload: 1 }] }, AS_LAST_RESORT);
            await push(queue, { transactionId: 'd' }, { host: keyless });
        });
        await untilDrained(keyless, queue);
        await c.queen.take(queue, [...'abcd'], { batch: 10, partitions: 1 });
        assert.equal((await c.queen.pop(queue)).status, 204);
    });

    it('keep the order of an ordered queue through an outage that is too short for the spool', async () => {
        const queue = unique();
        await patient.queen.push(queue, ['a']);
        let waiting;
        await duringOutage(patient, async () => {
            waiting = push(queue, { transactionId: 'b' }, { host: patient });
        });
        await waiting;
        await untilDrained(patient, queue);
        await c.queen.take(queue, ['a', 'b'], { batch: 10, partitions: 1 });
    });
});
