// Which jobs can stand for a push with a uniqueKey: every accepted push runs, or a job that starts after it does.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { binaryPush, FRAMES } from '../../lib/binary_body.mjs';
import { abandonClaims, ageJobKeys, claimIsAwaited, countJobKeys, leaveClaim, leaveClaims, purgeJobKeys } from '../../lib/internals/job_keys.mjs';
import { holding, KEY_ABANDON } from '../../lib/internals/named_timers.mjs';
import { outboxIsEmpty } from '../../lib/internals/outbox.mjs';
import { HOUR, jobQueue, jobRoutes, wide } from '../../lib/jobs.mjs';
import { assertError, until, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';

const c = useQueen({ env: holding(KEY_ABANDON) });

const item = (queue, transactionId, more) => ({ queue, transactionId, payload: 1, uniqueKey: 'k', ...more });
const transact = (items, rest) => c.queen.post('/api/v1/transaction', { operations: items.map((one) => ({ type: 'push', ...one })), ...rest });
const ids = async (queue, state) => (await jobRoutes(c.queen, queue).list({ state })).json.jobs.map((job) => job.transactionId).sort().join();

/* Each pushes its items in one request or transaction. */
const WAYS = {
    push: async (...items) => assert.equal((await c.queen.pushItems(items)).status, 201),
    transaction: async (...items) => assert.equal((await transact(items)).json.success, true),
    async 'queen.push_unique'(...items) {
        await c.instance.psql(`select ${items.map(({ queue, uniqueKey, transactionId, delaySeconds }) =>
            `queen.push_unique('${queue}', '${uniqueKey}', '1', '${transactionId}', ${delaySeconds ?? null})`)}`);
        await until(() => outboxIsEmpty(c.instance), 'the outbox is empty');
        await until(async () => (await c.queen.get(`/api/v1/timers/${items[0].queue}`)).json.rows.every(({ deliverAt }) => new Date(deliverAt) > Date.now() + 10000),
            'the due timers fire');
    },
};

for (const [way, push] of Object.entries(WAYS)) {
    describe(`a ${way} with a key`, { concurrency: 4 }, () => {
        for (const limit of [{ maxWaitTimeSeconds: 10 * HOUR }, { retentionEnabled: true, retentionSeconds: 10 * HOUR, maxWaitTimeSeconds: 100 * HOUR }]) {
            it(`is merged only in the first tenth of ${Object.keys(limit)}`, async () => {
                const queue = await jobQueue(c.queen, [], limit);
                await push(item(queue, 'a'));
                await ageJobKeys(c.instance, queue, 0.9 * HOUR);
                await push(item(queue, 'b'));
                await ageJobKeys(c.instance, queue, 0.2 * HOUR);
                for (const id of ['c', 'd']) await push(item(queue, id));
                assert.equal(await ids(queue, 'ready'), 'a,c');
            });
        }

        it('is not merged into a job that is due over a tenth of the age limit before it', async () => {
            const queue = await jobQueue(c.queen, [], { maxWaitTimeSeconds: 10 * HOUR });
            for (const [id, hours] of [['a', 0], ['b', 0.5], ['c', 2], ['d', 2.5], ['e', 4], ['f', 0], ['g', 2.5]]) await push(item(queue, id, { delaySeconds: hours * HOUR }));
            assert.deepEqual([await ids(queue, 'ready'), await ids(queue, 'scheduled')], ['a', 'c,e']);
        });

        it('is merged into a job of any age if no limit applies', async () => {
            const queue = await jobQueue(c.queen, [], { retentionEnabled: false, retentionSeconds: 1 });
            await push(item(queue, 'a'));
            await ageJobKeys(c.instance, queue, 600);
            await push(item(queue, 'b'));
            assert.equal(await ids(queue, 'ready'), 'a');
        });

        it('finds the scheduled jobs again after earlier ones have run', async () => {
            const queue = await jobQueue(c.queen, []), jobs = jobRoutes(c.queen, queue);
            for (const round of [0, 1, 2]) {
                for (const [name, delaySeconds] of [['late', 2 * HOUR], ['soon', HOUR], ['now', 0]]) await push(item(queue, name + round, { delaySeconds }));
                await (await c.queen.take(queue, [`now${round}`], wide(9))).complete();
                if (round === 1) await purgeJobKeys(c.instance, queue);
            }
            assert.equal(await ids(queue, 'scheduled'), 'late0,soon0');
            await jobs.cancel('soon0');
            await push(item(queue, 'late3', { delaySeconds: 2 * HOUR }));
            assert.equal(await ids(queue, 'scheduled'), 'late0');
            await jobs.cancel('late0');
            await push(item(queue, 'late4', { delaySeconds: 2 * HOUR }));
            assert.equal(await ids(queue, 'scheduled'), 'late4');
            await jobs.cancel('late4');
            await purgeJobKeys(c.instance, queue);
            assert.equal(await countJobKeys(c.instance, queue), 0);
        });

        it('is merged into a scheduled job that was run early, until that starts', async () => {
            const queue = await jobQueue(c.queen, []);
            await push(item(queue, 'a', { delaySeconds: HOUR }));
            await jobRoutes(c.queen, queue).run('a');
            await push(item(queue, 'b'));
            await c.queen.take(queue, ['a'], wide(9));
            await push(item(queue, 'c'));
            await c.queen.take(queue, ['c'], wide(9));
        });

        it('is merged into a job that delayedProcessing holds', async () => {
            const queue = await jobQueue(c.queen, [], { delayedProcessing: HOUR });
            for (const id of ['a', 'b']) await push(item(queue, id));
            assert.equal((await jobRoutes(c.queen, queue).get('b')).status, 404);
        });

        it('can use the id of a cancelled scheduled job again', async () => {
            const queue = await jobQueue(c.queen, []), later = item(queue, 'a', { delaySeconds: HOUR });
            await push(later);
            await jobRoutes(c.queen, queue).cancel('a');
            await push(later);
            assert.equal(await ids(queue, 'scheduled'), 'a');
        });

        if (way === 'transaction') return; // a repeated id rolls it back

        const ENDS = {
            cancelled: (queue) => jobRoutes(c.queen, queue).cancel('old'),
            running: (queue) => c.queen.take(queue, ['old']),
            completed: async (queue) => (await c.queen.take(queue, ['old'])).complete(),
        };
        for (const [state, reach] of Object.entries(ENDS)) {
            it(`that repeats the id of a ${state} job stands for no other`, async () => {
                const queue = await jobQueue(c.queen, []);
                await push(item(queue, 'old'));
                await reach(queue);
                await push(item(queue, 'old'));
                assert.equal(await ids(queue, 'ready'), '');
                await push(item(queue, 'old'), item(queue, 'new'), item(queue, 'newer'));
                await push(item(queue, 'newest'));
                assert.equal(await ids(queue, 'ready'), 'new');
            });
        }

        it('is not merged into the job of another key whose id it has repeated', async () => {
            const queue = await jobQueue(c.queen, []), later = { delaySeconds: HOUR };
            await push(item(queue, 'a', { ...later, uniqueKey: 'other' }));
            for (const id of ['a', 'b']) await push(item(queue, id, later));
            assert.equal(await ids(queue, 'scheduled'), 'a,b');
        });
    });
}

describe('the claim of a key', { concurrency: 4 }, () => {
    const failing = [{ op: 'put', ns: 'unique', key: 'absent', value: 1, ttlSeconds: 60, expect: 7, required: true }];
    for (const [name, send] of Object.entries({
        'a refused push': async (queue) => assertError(await c.queen.pushItems([item(queue, 'x')]), 429),
        'a refused transaction': async (queue) => assertError(await transact([item(queue, 'x')]), 429),
        'a transaction that is rolled back': async (queue) => assert.equal((await transact([item(queue, 'x', { delaySeconds: HOUR })], { kv: failing })).json.success, false),
        'a repeat of an id': async (queue) => assert.equal((await c.queen.pushItems([item(queue, 'full', { delaySeconds: HOUR })])).json[0].status, 'duplicate'),
    })) {
        it(`is not awaited after ${name}`, async () => {
            const queue = await jobQueue(c.queen, ['full'], { maxSize: 1 });
            await send(queue);
            await quiet(c.instance); // the check locks the claim, and the worker waits only briefly for a lock
            await until(async () => !await claimIsAwaited(c.instance, queue, 'k'), 'the claim is given up');
        });
    }

    it('stays with a job on its way while later pushes do not wait for it', async () => {
        const queue = await jobQueue(c.queen, []), twin = await jobQueue(c.queen, []);
        await WAYS.push(item(twin, 'a0'));
        await leaveClaim(c.instance, queue, 'k');
        await abandonClaims(c.instance, queue);
        await leaveClaims(c.instance, queue, 'k', twin, 12);
        await c.queen.push(queue, ['a0']);
        await WAYS.push(item(queue, 'b'));
        assert.equal(await ids(queue, 'ready'), 'a0');
    });

    it('is awaited once after its worker has died, whoever takes it over', async () => {
        const queue = await jobQueue(c.queen, []);
        await leaveClaim(c.instance, queue, 'k');
        assert.equal(await claimIsAwaited(c.instance, queue, 'k'), true);
        await leaveClaim(c.instance, queue, 'k', 1);
        assert.equal(await claimIsAwaited(c.instance, queue, 'k'), false);
        await leaveClaim(c.instance, queue, 'k', 10);
        assert.equal(await claimIsAwaited(c.instance, queue, 'k'), true, 'a later claim is protected again');
    });
});

describe('the header queen-unique-key', () => {
    const headers = { 'Queen-Unique-Key': 'k', other: 'kept' };

    it('gets no warning where it applies, and is not stored', async () => {
        const queue = await jobQueue(c.queen, []), keyed = (id, more) => item(queue, id, { uniqueKey: undefined, headers, ...more });
        const body = binaryPush(FRAMES, [queue, 'Default', [{ transactionId: 'e', payload: '1', headers }]]);
        const answers = [await c.queen.pushItems([keyed('a'), keyed('b', { uniqueKey: 'k' })]), await c.queen.pushItems([keyed('c', { delaySeconds: HOUR })]),
            await transact([keyed('d')]), await c.queen.request('POST', '/api/v1/push', { body })];
        assert.deepEqual(answers.map((answer) => answer.headers['queen-warning']), Array(4).fill(undefined));
        assert.deepEqual((await c.queen.take(queue, ['a'], wide(9))).messages[0].headers, { other: 'kept' });
    });

    it('is refused in a push where it does not apply, and ignored with a warning in a timer', async () => {
        const queue = await jobQueue(c.queen, []);
        for (const answer of [
            await c.queen.pushItems([item(queue, 'a', { headers, uniqueKey: 'another' })]),
            await c.queen.pushItems([item(queue, 'b', { headers, uniqueKey: undefined, partition: 'named' })]),
        ]) assert.match(answer.json.error, /queen-unique-key|uniqueKey/);
        const timer = await c.queen.post('/api/v1/timers', [{ op: 'schedule', queue, timerKey: 't', delaySeconds: HOUR, data: 1, headers }]);
        assert.match(timer.headers['queen-warning'], /queen-unique-key" was ignored/i);
    });
});
