// QUEEN_DEFAULT_RETRY_DELAY is the retryDelay of the queues that a host creates or resets, by any route.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { startInstance } from '../../lib/instance.mjs';
import { startPooledHost } from '../../lib/pooled_host.mjs';
import { Queen, unique, until, useQueen } from '../../lib/queen.mjs';

const HOUR = 3600000;
const env = { QUEEN_DEFAULT_RETRY_DELAY: String(HOUR) };
const c = useQueen({ workers: 1, env });

const delayOf = async (queue) => (await c.queen.get(`/api/v1/resources/queues/${queue}`)).json.options?.retryDelay;
const exported = async (queue) => JSON.parse(await c.instance.queenctl('export', queue)).queues[queue].options ?? {};

async function assertPausesForAnHour(queen, queue) {
    await (await queen.take(queue, ['m'])).ack([['m', 'failed']]);
    const [{ state, pausedUntil }] = (await queen.get(`/api/v1/resources/queues/${queue}/why`)).json.partitions;
    assert.equal(state, 'retry_pause');
    assert.ok(Date.parse(pausedUntil) > Date.now() + HOUR / 2, pausedUntil);
}

describe('a queue gets it when it is created by', () => {
    const ways = {
        'a push': (queue) => c.queen.push(queue, ['m']),
        'a delayed push': (queue) => c.queen.pushItems([{ queue, payload: 1, delaySeconds: 60 }]),
        'a transaction': (queue) => c.queen.post('/api/v1/transaction', { operations: [{ type: 'push', queue, payload: 1 }] }),
        'a pop': (queue) => c.queen.nothing(queue, { consumerGroup: 'g' }),
        'a configure': (queue) => c.queen.configure(queue),
        'a configure with the profile jobs': (queue) => c.queen.configure(queue, { profile: 'jobs' }),
        'the keeper, for a push from SQL': async (queue) => {
            await c.instance.psql(`select queen.push('${queue}', 'p', '1'::jsonb)`);
            await until(() => delayOf(queue), 'the queue exists');
        },
    };
    for (const [name, create] of Object.entries(ways)) {
        it(name, async () => {
            const queue = unique();
            await create(queue);
            assert.equal(await delayOf(queue), HOUR);
        });
    }
});

it('a failed message waits for it', async () => {
    const queue = unique();
    await c.queen.push(queue, ['m']);
    await assertPausesForAnHour(c.queen, queue);
});

it("a queue's own value wins, also the usual 1000, until it is reset", async () => {
    const queue = unique();
    for (const reset of [{ options: { retryDelay: null } }, { mode: 'replace', options: {} }]) {
        await c.queen.configure(queue, { retryDelay: 1000 });
        await c.queen.configure(queue, { retryLimit: 5 });
        assert.equal(await delayOf(queue), 1000);
        assert.equal((await exported(queue)).retryDelay, 1000);
        await c.queen.post('/api/v1/configure', { queue, ...reset });
        assert.equal(await delayOf(queue), HOUR);
        assert.equal((await exported(queue)).retryDelay, undefined);
    }
});

it('the audit log does not name it as a change of a new queue', async () => {
    const queue = unique();
    await c.queen.configure(queue, { retryLimit: 5 });
    const line = await until(() => c.instance.log('worker').split('\n').find((text) => text.includes(queue)), 'the line');
    assert.match(line, /changes="retryLimit"/);
});

it("the dashboard's form shows it as the default", async () => {
    const { options } = (await c.queen.get('/api/v1/resources/queue-options')).json;
    assert.equal(options.find(({ name }) => name === 'retryDelay').default, HOUR);
});

describe('other hosts', () => {
    let plain, pooled;
    before(async () => {
        const QUEEN_DATABASE_URL = `host=${c.instance.runDir}/postgres user=queen dbname=queen`;
        plain = new Queen(await startInstance({ workers: 1, defaultPause: true, env: { QUEEN_DATABASE_URL } }));
        pooled = await startPooledHost(c.instance, 'transaction', env);
    });
    after(async () => {
        plain?.close();
        await Promise.all([plain?.instance.stop(), pooled?.stop()]);
    });

    it("one without the setting obeys a queue's stored value, and gives its own queues a second", async () => {
        const [ours, theirs] = [unique(), unique()];
        await c.queen.push(ours, ['m']);
        await assertPausesForAnHour(plain, ours);
        await plain.push(theirs, ['m']);
        await c.queen.configure(theirs, { retryLimit: 5 });
        assert.equal(await delayOf(theirs), 1000);
    });

    it("a task's definition can set it for a queue from before the setting, but not over an operator's value", async () => {
        const [untouched, changed] = [unique(), unique()];
        const define = (queen, options) => queen.post('/api/v1/definitions', { queues: { [untouched]: { options }, [changed]: { options } } });
        await define(plain, { retryLimit: 5 });
        await plain.configure(changed, { retryDelay: 7 });
        await define(c.queen, { retryLimit: 5, retryDelay: 30000 });
        assert.deepEqual([await delayOf(untouched), await delayOf(changed)], [30000, 7]);
    });

    it('one behind a transaction pooler has it too', async () => {
        const queue = unique();
        await pooled.queen.push(queue, ['m']);
        assert.equal(await delayOf(queue), HOUR);
    });
});

it('a value below 0 stops the start', async () => {
    const started = startInstance({ workers: 1, env: { QUEEN_DEFAULT_RETRY_DELAY: '-1' } });
    await assert.rejects(started.then((instance) => instance.stop()), /QUEEN_DEFAULT_RETRY_DELAY.*\b0\b.*2147483647/);
});
