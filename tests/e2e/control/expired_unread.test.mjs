// Each group counts the messages that an age limit deleted before it had finished them.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { expireAll } from '../../lib/expiry.mjs';
import { storedName } from '../../lib/internals/stored_queue.mjs';
import { passTime } from '../../lib/internals/workers.mjs';
import { ackOf, HOUR, jobQueue, jobRoutes, wide } from '../../lib/jobs.mjs';
import { QUEUE_MODE, TIME, unique, until, useQueen } from '../../lib/queen.mjs';
import { finish } from '../ctl/program.mjs';

const c = useQueen({ env: { QUEEN_TENANCY_HEADER: 'true' } });

const as = (consumerGroup, more) => ({ consumerGroup, subscriptionMode: 'all', ...more });
const api = async (path, options) => (await c.queen.get(`/api/v1/${path}`, options)).json;
const byName = (groups) => Object.fromEntries(groups.map(({ name, expiredUnread }) => [name, expiredUnread]));
const losses = async (queue, options) => byName(await api(`consumer-groups?queue=${queue}`, options));
const isLoss = ({ state }) => state === 'expired_unread';
const explained = async (queue) => (await api(`resources/queues/${queue}/why`)).findings.filter(isLoss);
const listed = async (queue, options) =>
    (await api('resources/attention?limit=1000', options)).findings.filter((found) => isLoss(found) && found.queue === queue);

/* A scrape may repeat an earlier one, or do without the database. */
const scraped = (line) => until(async () => (await c.queen.get('/metrics/prometheus')).text.split('\n').some((text) => text.startsWith(line)), line);

/* The group billing has lost four messages, and audit none. */
async function queueWithLoss(options = { maxWaitTimeSeconds: HOUR }) {
    const queue = unique();
    await c.queen.configure(queue, options);
    await c.queen.push(queue, ['a', 'b', 'c', 'd', 'e']);
    await (await c.queen.take(queue, ['a'], as('billing', { batch: 1 }))).complete();
    await (await c.queen.take(queue, ['a', 'b', 'c', 'd', 'e'], as('audit', { batch: 5 }))).complete();
    await expireAll(c.instance, queue);
    return queue;
}

describe('messages that expire unread', () => {
    it("show in the group's figures, the findings and the metrics", async () => {
        const queue = await queueWithLoss({ retentionEnabled: true, retentionSeconds: HOUR });
        assert.deepEqual(await losses(queue), { audit: undefined, billing: 4 });
        assert.deepEqual(byName((await api(`resources/queues/${queue}/why`)).groups), { audit: undefined, billing: 4 });
        for (const figures of [(await api('consumer-groups/billing'))[queue], await api(`resources/queues/${queue}/depth?group=billing`)]) {
            assert.equal(figures.expiredUnread, 4);
            assert.match(figures.lastExpiredAt, TIME);
        }
        assert.deepEqual((await explained(queue)).map(({ groups, count }) => [groups, count]), [[['billing'], 4]]);
        assert.deepEqual((await listed(queue)).map(({ consumerGroup, count }) => [consumerGroup, count]), [['billing', 4]]);
        await scraped(`queen_group_expired_messages_total{queue="${queue}",group="billing"} 4`);
        await scraped(`queen_group_last_expiry_age_seconds{queue="${queue}",group="billing"} `);
    });

    it('show in queenctl', async () => {
        const queue = await queueWithLoss();
        const lag = (await finish(c, ['lag', queue])).out;
        assert.match(lag, /billing .* 4 expired unread$/m);
        assert.doesNotMatch(lag, /audit .* expired/);
        const why = (await finish(c, ['why', queue])).out;
        assert.match(why, /An age limit has deleted 4 messages that the group "billing" had not finished/);
        assert.match(why, /^billing .* 4 expired unread$/m);
    });

    it('add up, are a finding for an hour, and go with their group', async () => {
        const queue = await queueWithLoss();
        await c.queen.push(queue, ['f'], 'other');
        await expireAll(c.instance, queue);
        await passTime(c.instance, queue, HOUR);
        assert.deepEqual([await losses(queue), await explained(queue), await listed(queue)], [{ audit: 1, billing: 5 }, [], []]);
        await c.queen.request('DELETE', `/api/v1/consumer-groups/billing/queues/${queue}`);
        await c.queen.nothing(queue, as('billing'));
        assert.deepEqual(await losses(queue), { audit: 1, billing: undefined });
    });

    it('count for pops without a group, and not before a subscription', async () => {
        const queue = unique();
        await c.queen.configure(queue, { maxWaitTimeSeconds: HOUR, leaseTime: HOUR });
        await c.queen.push(queue, ['a', 'b']);
        await c.queen.take(queue, ['a'], { batch: 1 });
        await c.queen.nothing(queue, as('late', { subscriptionMode: 'new' }));
        await c.queen.push(queue, ['c']);
        await expireAll(c.instance, queue);
        assert.deepEqual(await losses(queue), { [QUEUE_MODE]: 3, late: 1 });
    });

    it('include ready, running and retrying jobs, but none that has ended', async () => {
        const taken = ['completed', 'dead', 'retrying', 'running'];
        const queue = await jobQueue(c.queen, [...taken, 'cancelled', 'ready'], { maxWaitTimeSeconds: HOUR, leaseTime: HOUR });
        const [completed, dead, retrying] = (await c.queen.take(queue, taken, as('g', wide(4)))).messages;
        await c.queen.ackBatch([ackOf(completed, 'completed'), ackOf(dead, 'dlq'), ackOf(retrying, 'failed', { delaySeconds: HOUR })], 'g');
        await jobRoutes(c.queen, queue).cancel('cancelled');
        await expireAll(c.instance, queue);
        assert.deepEqual(await losses(queue), { g: 3 });
    });

    it('stay with their tenant', async () => {
        const queue = unique(), tenant = randomUUID(), theirs = { headers: { 'X-Queen-Tenant': tenant } };
        await c.queen.post('/api/v1/configure', { queue, options: { maxWaitTimeSeconds: HOUR } }, theirs);
        await c.queen.pop(queue, as('g'), theirs);
        await c.queen.post('/api/v1/push', { items: [{ queue, payload: 1 }] }, theirs);
        await expireAll(c.instance, await storedName(c.instance, tenant, queue));
        assert.deepEqual([await losses(queue, theirs), (await listed(queue, theirs)).length], [{ g: 1 }, 1]);
        assert.deepEqual([await losses(queue), await listed(queue)], [{}, []]);
    });
});
