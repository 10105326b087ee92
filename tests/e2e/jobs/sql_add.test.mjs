// queen.add stores what an HTTP push would, and its job can be read while it is still in the outbox.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { before, describe, it } from 'node:test';
import { HOUR, jobQueue, jobRoutes } from '../../lib/jobs.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';

const c = useQueen({ workers: 1, env: { QUEEN_TENANCY_HEADER: 'true' } });
const add = (queue, options) => c.instance.psql(`set role shop; select queen.add('${queue}', '{"n":1}', $j$${JSON.stringify(options)}$j$)`);
const maintenance = (enabled) => c.queen.post('/api/v1/system/maintenance', { enabled });
const ATTRIBUTES = { traceId: randomUUID().toUpperCase(), headers: { 'X-Text': 'é "\\\n', count: 2, yes: true, unset: null } };
const deliverAt = new Date(Date.now() + HOUR * 1000).toISOString();

/* Without what differs between two jobs that were added alike. */
const content = (job) => ({ ...job, queue: 0, id: 0, createdAt: 0, partitionId: 0, offset: 0, canCancel: 0, groups: job.groups?.map(content) });

describe('queen.add', () => {
    before(() => c.instance.psql(`create role shop; create role older; grant usage on schema queen to shop, older;
        grant execute on function queen.add to shop; grant execute on function queen.push_flow to older`));

    it('makes the job that HTTP makes, and shows it before and after the drain', async (t) => {
        const [queue, overHttp] = await Promise.all([jobQueue(c.queen, []), jobQueue(c.queen, [])]), key = unique();
        await c.queen.pushItems([{ queue: overHttp, payload: 0, flow: { key, concurrency: 1 } }]);
        const items = [{}, { transactionId: 'é'.repeat(500) }, { partition: 'p' }, { deliverAt }, { uniqueKey: 'k' },
            { flow: { key, concurrency: 1, cooldownSeconds: 0.5 } }, { flow: { key, after: 'ended' } }, { flow: { key }, deliverAt },
        ].map((options, i) => ({ transactionId: `j${i}`, ...ATTRIBUTES, ...options }));
        for (const name of [queue, overHttp]) await c.queen.pop(name);
        await c.queen.pushItems(items.map((item) => ({ queue: overHttp, payload: { n: 1 }, ...item })));
        const shown = (name, query) => Promise.all(items.map(async (item) => content((await jobRoutes(c.queen, name).get(item.transactionId, query)).json)));
        const expected = await shown(overHttp);
        assert.deepEqual(expected[0].headers, { 'x-text': ATTRIBUTES.headers['X-Text'], count: '2', yes: 'true' });

        t.after(() => maintenance(false));
        await maintenance(true);
        for (const item of items) await add(queue, item);
        assert.deepEqual(await shown(queue), expected);
        assert.deepEqual(await shown(queue, { wait: true, timeout: 1 }), expected);
        for (const query of [{ partition: 'other' }, { offset: 0 }]) assert.equal((await jobRoutes(c.queen, queue).get('j0', query)).status, 404);
        assert.equal((await c.queen.get(`/api/v1/jobs/${queue}/%ff`)).status, 404);

        await maintenance(false);
        await until(async () => (await jobRoutes(c.queen, queue).list()).json.counts.ready === 4, 'the jobs are stored');
        assert.deepEqual(await shown(queue), expected);
    });

    it('is followed by a wait from the outbox to its end', async (t) => {
        const queue = await jobQueue(c.queen, []);
        t.after(() => maintenance(false));
        await maintenance(true);
        const id = await add(queue, {}), waiting = jobRoutes(c.queen, queue).get(id, { wait: true, timeout: 60000 });
        await quiet(c.instance);
        await maintenance(false);
        await (await c.queen.take(queue, [id], {}, { waitMs: 30000 })).complete();
        assert.equal((await waiting).json.state, 'completed');
    });

    it('needs a group in the outbox only where it will need one afterwards', async (t) => {
        const queue = await jobQueue(c.queen, []), jobs = jobRoutes(c.queen, queue);
        for (const consumerGroup of ['a', 'b']) await c.queen.pop(queue, { consumerGroup });
        t.after(() => maintenance(false));
        await maintenance(true);
        const [now, later] = [await add(queue, {}), await add(queue, { deliverAt })];
        assert.equal((await jobs.get(now)).json.code, 'group_required');
        assert.equal((await jobs.get(now, { consumerGroup: 'b' })).json.state, 'ready');
        assert.deepEqual((await jobs.get(later)).json.groups.map(({ state }) => state), ['scheduled', 'scheduled']);
    });

    it('shows the first job of a new queue only to its tenant', async (t) => {
        const queue = unique(), tenant = randomUUID();
        t.after(() => maintenance(false));
        await maintenance(true);
        const id = await c.instance.psql(`select queen.add_as('${tenant}', '${queue}', '1', '{"transactionId": 7, "delaySeconds": ${HOUR}}')`);
        const { json } = await c.queen.get(`/api/v1/jobs/${queue}/7`, { headers: { 'x-queen-tenant': tenant } });
        assert.deepEqual([json.id, json.state, json.canCancel], [id, 'scheduled', false]);
        assert.equal((await c.queen.get(`/api/v1/jobs/${queue}/7`)).status, 404);
    });

    it('takes a unique key as an option or a header', async () => {
        const queue = await jobQueue(c.queen, []);
        await add(queue, { transactionId: 'a', uniqueKey: 'k', deliverAt });
        await add(queue, { transactionId: 'b', headers: { 'queen-unique-key': 'k' }, deliverAt });
        await until(async () => (await jobRoutes(c.queen, queue).get('b')).status === 404, 'the second job is dropped');
        assert.equal((await jobRoutes(c.queen, queue).get('a')).json.state, 'scheduled');
    });

    it('needs its own grant, which the other functions do without', async () => {
        const queue = await jobQueue(c.queen, []);
        await c.instance.psql(`set role older; select queen.push_flow('${queue}', '1', '{"key": "k"}')`);
        await assert.rejects(c.instance.psql(`set role older; select queen.add('${queue}', '1')`), /permission denied/);
        await assert.rejects(c.instance.psql(`set role shop; select queen.add_as('${randomUUID()}', '${queue}', '1')`), /permission denied/);
    });
});
