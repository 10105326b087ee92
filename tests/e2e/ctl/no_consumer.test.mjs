// A queue whose messages nobody reads shows in the findings, in why and in the metrics. One that needs no group does not.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { ageFetches } from '../../lib/internals/fetches.mjs';
import { ageMessages } from '../../lib/internals/segments.mjs';
import { storedName } from '../../lib/internals/stored_queue.mjs';
import { makeTimersDue } from '../../lib/internals/timers.mjs';
import { HOUR, jobQueue, jobRoutes } from '../../lib/jobs.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { makeDue, put } from '../../lib/schedules.mjs';
import { finish } from './program.mjs';

const G = { consumerGroup: 'g', subscriptionMode: 'all' };
const c = useQueen({ env: { QUEEN_TENANCY_HEADER: 'true' } });

const api = async (path, options) => (await c.queen.get(`/api/v1/${path}`, options)).json;
const age = (queue, interval = '1 hour') => ageMessages(c.instance, queue, interval);
const findings = async (queue, options) => (await api('resources/attention?limit=1000', options)).findings.filter((found) => found.queue === queue);
const states = async (queue) => (await findings(queue)).map(({ state }) => state);
const fetchFrom = (queue, more) => c.queen.post('/api/v1/fetch', { entries: [{ queue, offset: 0 }], ...more });

async function metric(labels) {
    await until(async () => (await c.queen.post('/api/v1/stats/refresh', {})).json.system.systemUpdated, 'a measurement');
    const line = (await c.queen.get('/metrics/prometheus')).text.split('\n').find((text) => text.startsWith(`queen_queue_no_consumer_seconds{${labels}} `));
    return Number(line?.split(' ').at(-1) ?? 0);
}

/* All three reports agree that so many messages have no consumer. */
async function assertUnread(queue, count) {
    const listed = (await findings(queue)).filter(({ state }) => state === 'no_consumer');
    const explained = (await api(`resources/queues/${queue}/why`)).findings.filter(({ state }) => state === 'no_consumer');
    assert.deepEqual([listed.map((found) => found.count), explained.length, await metric(`queue="${queue}"`) > 300], count ? [[count], 1, true] : [[], 0, false]);
}

async function ordered(options) {
    const queue = unique();
    if (options) await c.queen.configure(queue, options);
    await c.queen.push(queue, ['a', 'b']);
    await age(queue);
    return queue;
}

describe('a queue without a consumer', () => {
    it('is reported with its remedy once its jobs have waited, and until a consumer comes', async () => {
        const queue = await jobQueue(c.queen, ['a', 'b', 'c']);
        await c.queen.nothing(`${queue}-mistyped`, G);
        await assertUnread(queue, 0);
        await age(queue);
        await assertUnread(queue, 3);
        assert.ok((await findings(queue))[0].oldestSeconds >= HOUR);
        assert.match((await finish(c, ['why', queue])).out, /no consumer is subscribed.* Start a consumer\. .*same queue name[^]*queenctl tail/);
        await jobRoutes(c.queen, queue).cancel('a');
        await assertUnread(queue, 2);
        await c.queen.take(queue, ['b'], { batch: 1 });
        await assertUnread(queue, 0);
    });

    const SOURCES = {
        'a push to an ordered queue': (queue) => c.queen.push(queue, ['a']),
        'a push to a named partition of a job queue': (queue) => c.queen.configure(queue, { profile: 'jobs' }).then(() => c.queen.push(queue, ['a'], 'eu')),
        'queen.push': (queue) => c.instance.psql(`select queen.push('${queue}', null, '1'::json)`),
        'a schedule': (queue) => put(c.queen, queue, 's').then(() => makeDue(c.instance, queue, 0)),
        async 'a delayed job'(queue) {
            await c.queen.pushItems([{ queue, payload: 1, delaySeconds: 1000 * HOUR }]);
            await age(queue);
            await assertUnread(queue, 0);
            await makeTimersDue(c.instance, queue);
            await c.queen.pushItems([{ queue: unique(), payload: 1, delaySeconds: 1 }]); // wakes the keeper
        },
    };
    for (const [source, send] of Object.entries(SOURCES)) {
        it(`is reported after ${source}`, async () => {
            const queue = unique();
            await send(queue);
            await until(async () => (await api(`resources/queues/${queue}`)).totals?.pending === 1, 'the message is stored', 60000);
            await age(queue);
            await assertUnread(queue, 1);
        });
    }

    for (const deleteMetadata of [true, false]) {
        it(`is reported when its only group is removed, with deleteMetadata=${deleteMetadata}`, async () => {
            const queue = await ordered();
            await c.queen.take(queue, ['a'], { ...G, batch: 1 });
            await assertUnread(queue, 0);
            assert.equal((await c.queen.request('DELETE', `/api/v1/consumer-groups/g/queues/${queue}?deleteMetadata=${deleteMetadata}`)).status, 200);
            await assertUnread(queue, 2);
        });
    }

    it('is reported for the partitions that a seek has not given to a group', async () => {
        const queue = await ordered();
        await c.queen.post(`/api/v1/consumer-groups/g/queues/${queue}/partitions/Default/seek`, { toEnd: true });
        await assertUnread(queue, 0);
        await c.queen.push(queue, ['c'], 'eu');
        await age(queue);
        await assertUnread(queue, 1);
    });

    it('is reported to its own tenant, although another one consumes a queue of that name', async () => {
        const queue = unique(), tenant = randomUUID(), theirs = { headers: { 'X-Queen-Tenant': tenant } };
        await c.queen.post('/api/v1/push', { items: [{ queue, payload: 1 }] }, theirs);
        await c.queen.nothing(queue, G);
        await age(await storedName(c.instance, tenant, queue));
        await assertUnread(queue, 0);
        assert.deepEqual((await findings(queue, theirs)).map(({ state }) => state), ['no_consumer']);
        assert.ok(await metric(`queue="${queue}",tenant="${tenant}"`) >= HOUR);
    });
});

describe('no such report is made for', () => {
    it('a group that lags because its consumer has a mistyped group or partition', async () => {
        const queue = await jobQueue(c.queen, []), other = unique();
        await c.queen.nothing(queue, G);
        await c.queen.popPartition(other, 'mistyped', G);
        for (const name of [queue, other]) await c.queen.push(name, ['a']);
        await (await c.queen.take(queue, ['a'], { ...G, consumerGroup: 'mistyped' })).complete();
        for (const name of [queue, other]) await age(name);
        assert.deepEqual([await states(queue), await states(other)], [['lagging'], ['lagging']]);
    });

    it('the source of a stream that runs', async () => {
        const queue = await ordered();
        await c.queen.post('/streams/v1/queries', { name: queue, source_queue: queue, config_hash: 'h' });
        await assertUnread(queue, 2);
        await c.queen.take(queue, ['a'], { consumerGroup: `streams.${queue}`, batch: 1 });
        await assertUnread(queue, 0);
    });

    it('a paused queue, or messages that the queue delays', async () => {
        const paused = await ordered({ paused: true }), delayed = await ordered({ delayedProcessing: 2 * HOUR });
        await assertUnread(paused, 0);
        assert.deepEqual(await states(paused), ['paused']);
        await assertUnread(delayed, 0);
        await age(delayed, '2 hours');
        await assertUnread(delayed, 2);
    });

    it('an ordered queue that an application has fetched in the last week', async () => {
        const queue = await ordered(), jobs = await ordered({ profile: 'jobs' });
        await finish(c, ['tail', queue]);
        await finish(c, ['clear', queue, '--partition', 'Default', '--dry-run']);
        await assertUnread(queue, 2);
        for (const name of [queue, jobs]) await fetchFrom(name);
        await assertUnread(jobs, 2);
        await ageFetches(c.instance, queue, '6 days');
        await assertUnread(queue, 0);
        await ageFetches(c.instance, queue, '2 days');
        await assertUnread(queue, 2);
        assert.equal((await fetchFrom(queue, { peek: 'perhaps' })).status, 400);
        await assertUnread(queue, 2);
        await fetchFrom(queue);
        await assertUnread(queue, 0);
    });
});
