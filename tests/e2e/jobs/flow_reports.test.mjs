// How flows show in GET /api/v1/flows/:key, the job routes and the reports.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { HOUR, ackOf, jobQueue, jobRoutes } from '../../lib/jobs.mjs';
import { assertError, query, unique, until, useQueen } from '../../lib/queen.mjs';
import { caller } from '../../lib/tenant_routes.mjs';
import { SECRET, bearer, sign } from '../../lib/tokens.mjs';

const ids = ({ jobs }) => jobs.map((job) => job.transactionId);
const pathOf = (key, more = {}) => `/api/v1/flows/${encodeURIComponent(key)}${query(more)}`;

describe('reports on flows', { concurrency: 3 }, () => {
    const c = useQueen();
    const read = async (path) => (await c.queen.get(`/api/v1/${path}`)).json;
    const show = async (key, more) => (await c.queen.get(pathOf(key, more))).json;
    const reaches = (key, ...counts) => until(async () => {
        const { held, open, failed } = await show(key, { limit: 0 });
        return `${[held, open, failed]}` === `${counts}`;
    }, `held, open and failed are ${counts}`);
    const push = async (queue, names, flow, more) => {
        const answer = await c.queen.post('/api/v1/push', { items: [...names].map((id) => ({ queue, transactionId: id, payload: id, flow, ...more })) });
        assert.equal(answer.status, 201, answer.text);
    };
    const take = async (queue, id, consumerGroup = 'g') =>
        (await c.queen.take(queue, [id], { consumerGroup, subscriptionMode: 'all', batch: 1, wait: true })).messages[0];

    it('shows held jobs apart from scheduled ones and timers', async () => {
        const queue = await jobQueue(c.queen, []), jobs = jobRoutes(c.queen, queue), flow = { key: unique(), concurrency: 1, cooldownSeconds: 0.01 };
        await push(queue, 'abc', flow);
        await push(queue, 'd', flow, { delaySeconds: HOUR });
        await push(queue, 't', undefined, { delaySeconds: HOUR });
        const first = await take(queue, 'a'), all = (await jobs.list()).json;
        assert.deepEqual([all.counts.held, all.counts.scheduled], [2, 2]);
        const waiting = { ...flow, waitsFor: 'place' };
        assert.deepEqual(all.jobs.map((job) => [job.data, job.state, job.flow, job.runAt !== null]), [['a', 'running', flow, false],
            ['d', 'scheduled', flow, true], ['t', 'scheduled', undefined, true], ['b', 'held', waiting, false], ['c', 'held', waiting, false]]);
        const page = (await jobs.list({ state: 'held', limit: 1 })).json;
        assert.deepEqual([ids(page), ids((await jobs.list({ state: 'held', after: page.nextAfter })).json)], [['b'], ['c']]);
        assert.equal((await read(`resources/queues/${queue}/depth`)).held, 2);
        assert.deepEqual((await read(`resources/timers?queue=${queue}`)).timers.map((timer) => timer.timerKey), ['d', 't']);
        assert.deepEqual([(await read(`timers/${queue}/b`)).found, (await read(`timers/${queue}/d`)).found], [false, true]);

        const waited = jobs.get('b', { wait: true, timeout: 30000 });
        assert.equal((await jobs.get('b', { wait: true, timeout: 50 })).json.state, 'held');
        await c.queen.ack(ackOf(first, 'completed'));
        await c.queen.ack(ackOf(await take(queue, 'b'), 'completed', { result: 7 }));
        const { state, result, flow: left } = (await waited).json;
        assert.deepEqual([state, result, left], ['completed', 7, undefined]);
    });

    it('names a blocked key and its failure, in the group that failed, until the remedy', async () => {
        const photos = await jobQueue(c.queen, []), albums = await jobQueue(c.queen, []), key = unique();
        const findings = async () => [(await read(`resources/queues/${albums}/why`)).findings,
            (await read('resources/attention?limit=1000')).findings.filter(({ queue }) => queue === albums)]
            .map((list) => list.filter(({ state }) => state.startsWith('flow')).map(({ state, flowKey }) => flowKey ?? state));
        const waitsFor = async () => (await jobRoutes(c.queen, albums).get('z')).json.flow.waitsFor;
        await push(photos, 'a', { key });
        await push(albums, 'z', { key, after: 'completed' });
        const good = await take(photos, 'a'), bad = await take(photos, 'a', 'h');
        assert.deepEqual([await waitsFor(), await findings()], ['jobs', [['flow_held'], []]]);
        await c.queen.ack(ackOf(good, 'completed'));
        await c.queen.ack(ackOf(bad, 'dlq', { error: 'too dark' }));
        await reaches(key, 1, 0, 1);
        assert.deepEqual([await waitsFor(), await findings()], ['failure', [[key, 'flow_held'], [key]]]);
        assert.deepEqual((await show(key, { state: 'failed' })).jobs.map((job) => [job.queue, job.consumerGroup, job.state, job.data, job.lastError, job.flow]),
            [[photos, 'h', 'dead', 'a', 'too dark', { key }]]);
        await jobRoutes(c.queen, photos).run('a', { consumerGroup: 'h' });
        await c.queen.ack(ackOf(await take(photos, 'a', 'h'), 'completed'));
        await take(albums, 'z');
        assert.deepEqual(await findings(), [[], []]);
    });

    it('pages through all states, also with jobs whose queue is gone', async () => {
        const queue = await jobQueue(c.queen, []), gone = await jobQueue(c.queen, []), key = unique();
        await push(gone, 'x', { key });
        await take(gone, 'x');
        await push(queue, 'abcd', { key, concurrency: 1 });
        await jobRoutes(c.queen, queue).cancel('c');
        await c.queen.request('DELETE', `/api/v1/resources/queues/${gone}`);
        await take(queue, 'a');
        const seen = [];
        for (let after = ''; after !== null;) {
            const page = await show(key, { limit: 1, after });
            seen.push(page.jobs.map((job) => `${job.transactionId} ${job.state} ${job.data}`).join());
            after = page.nextAfter;
        }
        assert.deepEqual(seen, ['x cancelled null', 'c cancelled c', 'a running a', 'b held b', 'd held d']);
        assertError(await c.queen.get(pathOf(key, { state: 'held', after: (await show(key, { limit: 1 })).nextAfter })), 400, /after must be/);
    });

    it('shows a job that was released after its queue became an ordered one', async () => {
        const queue = await jobQueue(c.queen, ['first']), key = unique();
        const first = await take(queue, 'first');
        await push(queue, 'a', { key, concurrency: 1 }, { delaySeconds: HOUR });
        await c.queen.ack(ackOf(first, 'completed'));
        await c.queen.configure(queue, { leaseScope: 'partition' });
        await jobRoutes(c.queen, queue).run('a');
        assert.deepEqual((await show(key)).jobs.map((job) => [job.state, job.data]), [['ready', 'a']]);
    });

    it('takes any text as a key, and refuses bad input', async () => {
        const queue = await jobQueue(c.queen, []), slashes = `${unique()}/a//b/c/d/e/f/g/h/`;
        for (const key of [slashes, `${unique()} é"\\%2F?#+\n`, `${unique()}/../x`, unique().padEnd(512)]) {
            await push(queue, [unique()], { key, after: 'ended' }, { delaySeconds: HOUR });
            const flow = await show(key);
            assert.deepEqual([flow.key, flow.scheduled, flow.jobs[0].flow.key], [key, 1, key]);
        }
        assert.equal((await read(`flows/${slashes}`)).scheduled, 1);
        assert.deepEqual(await show('unknown'), { key: 'unknown', held: 0, open: 0, failed: 0, atLeast: [], jobs: [], nextAfter: null });
        for (const [path, error] of [['k?state=dead', /state must be held/], ['k?after=x', /after must/], ['k?limit=x', /limit/], ['%ff', /key/]])
            assertError(await c.queen.get(`/api/v1/flows/${path}`), 400, error);
        assert.match((await show('k'.repeat(513))).error, /key.*512/);
    });
});

describe('flows with tokens', () => {
    const c = useQueen({ env: { JWT_ENABLED: 'true', JWT_SECRET: SECRET, JWT_TENANT_CLAIM: 'tenant', QUEEN_ENCRYPTION_KEY: 'ab'.repeat(32) } });
    const as = async (claims) => caller(c.queen, bearer(await sign({ sub: 'me', exp: 2 ** 32, ...claims })).headers);

    it('shows a key only to readers of its whole tenant, and decrypts its jobs', async () => {
        const tenant = randomUUID(), admin = await as({ tenant, role: 'admin' });
        await admin.ok('POST', '/api/v1/configure', { queue: 'q', options: { profile: 'jobs', encryptionEnabled: true } });
        await admin.ok('POST', '/api/v1/push', { items: [1, 2].map((payload) => ({ queue: 'q', payload, flow: { key: 'k', concurrency: 1 } })) });
        const get = async (claims) => (await as({ tenant, role: 'read-only', ...claims })).send('GET', pathOf('k'));
        assert.deepEqual((await get()).json.jobs.map((job) => [job.queue, job.flow.key, job.data]), [['q', 'k', 1], ['q', 'k', 2]]);
        assert.deepEqual((await get({ tenant: randomUUID() })).json.jobs, []);
        assert.deepEqual([(await get({ role: 'write-only' })).status, (await get({ queues: ['q'] })).status], [403, 403]);
    });
});
