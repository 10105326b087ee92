// A flood of one cause hides no other: in the answer of why, and in queenctl why.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ageActivity } from '../../lib/internals/cursors.mjs';
import { HOUR, jobIds, jobQueue, wide } from '../../lib/jobs.mjs';
import { query, unique, until, useQueen } from '../../lib/queen.mjs';
import { finish } from '../ctl/program.mjs';

const STOPPED = { consumerGroup: 'stopped', subscriptionMode: 'all' };
const BUSY = { consumerGroup: 'busy', subscriptionMode: 'all', batch: 1, leaseSeconds: 900 };
const FLOOD = 7;

describe('the causes of a backlog', { concurrency: 4 }, () => {
    const c = useQueen();
    const ask = (queue, parameters = {}) => c.queen.get(`/api/v1/resources/queues/${queue}/why${query(parameters)}`);
    const why = async (queue, parameters) => (await ask(queue, parameters)).json;
    const entries = ({ partitions }) => partitions.map(({ cause, partition }) => `${cause} ${partition}`);

    /* A stopped group is behind in p0 to p6 and in "last". The other group holds a lease in "last". */
    async function flooded() {
        const queue = unique();
        await c.queen.configure(queue);
        await c.queen.nothing(queue, STOPPED);
        for (let i = 0; i < FLOOD; i++) {
            await c.queen.push(queue, [`m${i}`], `p${i}`);
            await (await c.queen.take(queue, [`m${i}`], BUSY)).complete();
        }
        await c.queen.push(queue, ['held', 'behind'], 'last');
        await c.queen.take(queue, ['held'], BUSY);
        await ageActivity(c.instance, queue, '30 minutes'); // its ack is overdue
        return queue;
    }

    it('gives a page of each cause, and counts them', async () => {
        const queue = await flooded();
        const answer = await why(queue, { byCause: true, limit: 2 });
        assert.deepEqual(entries(answer), ['waiting p0', 'waiting p1', 'leased last']);
        assert.deepEqual(answer.causes, [
            { cause: 'leased', total: 1, pending: 2, groups: ['busy'] },
            { cause: 'waiting', total: FLOOD + 1, pending: FLOOD + 2, groups: ['stopped'] },
        ]);
        assert.deepEqual(entries(await why(queue, { byCause: true, cause: 'waiting', limit: 2, offset: 6 })), ['waiting p6', 'waiting last']);
        assert.deepEqual(entries(await why(queue, { byCause: true, cause: 'leased' })), ['leased last']);
        assert.deepEqual(entries(await why(queue, { byCause: true, consumerGroup: 'busy' })), ['leased last']);
        assert.deepEqual(entries(await why(queue, { byCause: true, cause: 'unknown' })), []);
    });

    it('answers as before without byCause, and warns of a cause', async () => {
        const { json, headers } = await ask(await flooded(), { cause: 'leased', limit: 2 });
        assert.deepEqual(json.partitions.map(({ partition }) => partition), ['p0', 'p1']);
        assert.ok(!('causes' in json) && !('cause' in json.partitions[0]));
        assert.match(headers['queen-warning'], /cause/);
    });

    it('finds a running job and an expired lease behind many waiting retries', async () => {
        const ids = jobIds(FLOOD);
        const queue = await jobQueue(c.queen, [...ids, 'running', 'crashed'], { retryDelay: 1000 * HOUR, retryDelayMax: 1000 * HOUR });
        await (await c.queen.take(queue, ids, wide(FLOOD))).ack(ids.map((id) => [id, 'failed']));
        await c.queen.take(queue, ['running'], { batch: 1, leaseSeconds: 900 });
        await c.queen.take(queue, ['crashed'], { batch: 1, leaseSeconds: 1 });
        await until(async () => (await why(queue)).partitions.some(({ state }) => state === 'lease_expired'), 'the lease expires');
        const { causes, partitions, total } = await why(queue, { byCause: true, limit: 1 });
        assert.deepEqual(partitions.map(({ cause, head }) => [cause, head.transactionId]),
            [['retry_pause', ids[0]], ['lease_expired', 'crashed'], ['leased', 'running']]);
        assert.deepEqual(causes.map((cause) => [cause.cause, cause.total]), [['lease_expired', 1], ['leased', 1], ['retry_pause', FLOOD]]);
        assert.equal(total, FLOOD + 2);
        const later = await why(queue, { byCause: true, cause: 'retry_pause', limit: 2, offset: 4 });
        assert.deepEqual(later.partitions.map(({ head }) => head.transactionId), ids.slice(4, 6));
    });

    it('lets queenctl why add the causes that its page lacks, unless a page or JSON was asked for', async () => {
        const queue = await flooded();
        const titles = async (...options) => (await finish(c, ['why', queue, ...options])).out.match(/^Partition .*/gm);
        const page = [0, 1, 2, 3, 4].map((i) => `Partition p${i}, group stopped: waiting`);
        assert.deepEqual(await titles(), [...page, 'Partition last, group busy: leased']);
        assert.deepEqual(await titles('--limit', '5'), page);
        const { partitions } = JSON.parse((await finish(c, ['why', queue, '--json'])).out);
        assert.deepEqual(partitions.map(({ state }) => state), Array(5).fill('waiting'));
    });
});
