// What why and the metrics say about jobs that wait for another queue, for a failure, or until they expire.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { LIST_POLLS, NamedTimers, SCRAPE } from '../../lib/internals/named_timers.mjs';
import { runSegmentExpiry } from '../../lib/internals/segments.mjs';
import { hasListPoll, passTime } from '../../lib/internals/workers.mjs';
import { ackOf, HOUR, jobQueue, jobRoutes } from '../../lib/jobs.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { bearer, SECRET, sign } from '../../lib/tokens.mjs';
import { finish } from '../ctl/program.mjs';

const G = { consumerGroup: 'g', subscriptionMode: 'all', batch: 1 };
const timers = new NamedTimers();
timers.skip(LIST_POLLS);
timers.hold(SCRAPE);
const c = useQueen({ workers: 1, env: timers.env });

const api = (path) => c.queen.get(`/api/v1/${path}`).then(({ status, json, text }) => status === 200 ? json : assert.fail(text));
const found = async (queue, state) => (await api(`resources/queues/${queue}/why`)).findings.filter((f) => f.state === state);
const causes = async (queue, state) => (await found(queue, state)).map((f) => [f.queue, ...f.groups]);
const filled = (ids, options) => jobQueue(c.queen, ids, { leaseTime: HOUR, ...options });
const take = async (queue, id) => (await c.queen.take(queue, [id], G, { waitMs: 60000 })).messages[0];
const add = (queue, transactionId, flow) => c.queen.pushItems([{ queue, transactionId, payload: 1, flow }]);
const beat = (queues, running) => c.queen.post(`/api/v1/workers/${queues[0]}`,
    { kind: 'test', host: 'h', running, queues: queues.map((queue) => ({ queue, consumerGroup: 'g' })) });

async function metric(name, queue) {
    await until(async () => (await c.queen.post('/api/v1/stats/refresh', {})).json.system.systemUpdated, 'a measurement');
    const line = (await c.queen.get('/metrics/prometheus')).text.split('\n').find((l) => l.startsWith(`${name}{queue="${queue}"`));
    return line && Number(line.split(' ')[1]);
}

describe('starved', () => {
    it('names the queue that a poll of several is served from, until this one has a delivery', async () => {
        const queues = [await filled([]), await filled(['a', 'b']), await filled(['c', 'd'])], [, urgent, queue] = queues;
        await c.queen.post('/api/v1/pop/queues?consumerGroup=g&batch=1&subscriptionMode=all', { queues: queues.map((name) => ({ queue: name })) });
        await until(() => hasListPoll(c.instance, queue), 'the poll is recorded');
        await passTime(c.instance, queues, 70);
        assert.deepEqual([await causes(queue, 'starved'), await causes(urgent, 'starved'), await found(queue, 'no_worker')], [[[urgent, 'g']], [], []]);
        assert.match((await finish(c, ['why', queue])).out, new RegExp(`busy with the queue "${urgent}"[^]*queenctl why .*${urgent}`));
        await take(queue, 'c');
        assert.deepEqual(await causes(queue, 'starved'), []);
    });

    it('names the earlier queue of a listed worker, only while that worker is busy', async () => {
        const queues = [await filled([]), await filled(['a']), unique()], [, urgent, ordered] = queues;
        await c.queen.nothing(ordered, G);
        await c.queen.push(ordered, ['b']);
        await take(urgent, 'a');
        for (const [running, expected] of [[1, [[urgent, 'g']]], [0, []]]) {
            await passTime(c.instance, queues, 40);
            await beat(queues, running);
            assert.deepEqual(await causes(ordered, 'starved'), expected);
        }
    });
});

describe('a held job', () => {
    for (const [rule, groups] of [[{ concurrency: 1 }, []], [{ after: 'ended' }, ['g']]]) {
        it(`with ${Object.keys(rule)} names the paused ${groups.length ? 'group' : 'queue'} that it waits for`, async () => {
            const other = await filled([]), queue = await filled([]), key = unique();
            const order = (command) => finish(c, [command, other, ...groups.flatMap((group) => ['--group', group])]);
            await c.queen.nothing(other, G);
            await add(other, 'a', { key, concurrency: 1 });
            await until(async () => (await api(`jobs/${other}`)).counts.ready === 1, 'the release');
            await add(queue, 'b', { key, ...rule });
            assert.deepEqual(await causes(queue, 'flow_paused'), []);
            await order('pause');
            assert.deepEqual(await causes(queue, 'flow_paused'), [[other, ...groups]]);
            assert.match((await finish(c, ['why', queue])).out, new RegExp(`flow "${key}" .* "${other}", .* is paused`));
            await order('resume');
            await take(other, 'a');
            await order('pause');
            assert.deepEqual(await causes(queue, 'flow_paused'), [], 'a pause stops no running job');
        });
    }

    it('has an age in the metrics, and counts as blocked after a failure', async () => {
        const queue = await filled([]), key = unique();
        const age = () => metric('queen_jobs_oldest_held_age_seconds', queue), blocked = () => metric('queen_flows_blocked', queue);
        await c.queen.pushItems([{ queue, payload: 1, delaySeconds: HOUR, flow: { key: unique(), concurrency: 1 } }]);
        await add(queue, 'member', { key });
        await add(queue, 'final', { key, after: 'completed' });
        assert.equal(await blocked(), 0);
        await c.queen.ack(ackOf(await take(queue, 'member'), 'dlq'));
        await until(async () => await blocked() === 1 && await age() > 0, 'the blocked flow');
        await jobRoutes(c.queen, queue).cancel('final');
        assert.deepEqual([await age(), await blocked()], [undefined, undefined]);
    });
});

describe('no_worker under an age limit of 40 seconds', () => {
    const isReported = async (queue) => (await found(queue, 'no_worker')).length > 0;

    async function expire(queue) {
        await passTime(c.instance, queue, 41);
        await until(async () => await runSegmentExpiry(c.instance, queue) === 0, 'the deletion');
        await passTime(c.instance, queue, 25);
    }

    it('is reported everywhere for a group that has left, until a worker returns', async () => {
        const queue = await filled([], { maxWaitTimeSeconds: 40 });
        await c.queen.nothing(queue, G);
        await c.queen.push(queue, ['a']);
        await expire(queue);
        assert.match((await found(queue, 'no_worker'))[0]?.explanation, /expired.*group g/);
        assert.ok(await metric('queen_jobs_no_worker_seconds', queue) >= 60);
        assert.equal((await api(`resources/queues?count=true&search=${queue}`)).queues[0].noWorker, true);
        assert.equal((await api(`consumer-groups?count=true&queue=${queue}`)).groups[0].noWorker, true);
        await beat([queue], 0);
        assert.equal(await isReported(queue), false);
        await c.queen.push(queue, ['b']);
        assert.equal(await isReported(queue), true, 'a worker with a free slot must take the next job');
        await c.queen.ack(ackOf(await take(queue, 'b'), 'completed'));
        await expire(queue);
        assert.equal(await isReported(queue), false, 'a completed job is not missed');
    });

    it('is reported for a queue without a group, for three minutes', async () => {
        const queue = await filled(['a'], { retentionEnabled: true, retentionSeconds: 40 });
        await expire(queue);
        assert.equal(await isReported(queue), true);
        await passTime(c.instance, queue, 180);
        assert.equal(await isReported(queue), false);
    });

    it('is not reported for jobs that expired during a pause', async () => {
        const queue = await filled(['a'], { maxWaitTimeSeconds: 40, paused: true });
        await expire(queue);
        await c.queen.configure(queue, { paused: false });
        await passTime(c.instance, queue, 70);
        assert.equal(await isReported(queue), false);
    });
});

describe('the name of the other queue', () => {
    const secured = useQueen({ workers: 1, env: { JWT_ENABLED: 'true', JWT_SECRET: SECRET, JWT_TENANT_CLAIM: 'tenant' } });

    it('is shown to its tenant, but not to a token that is confined to this queue', async () => {
        const claims = { role: 'admin', tenant: randomUUID() }, admin = bearer(await sign(claims));
        const why = (token) => secured.queen.get('/api/v1/resources/queues/mine/why', token);
        for (const [queue, paused] of [['secret', true], ['mine', false]]) {
            await secured.queen.post('/api/v1/configure', { queue, options: { profile: 'jobs', paused } }, admin);
            await secured.queen.post('/api/v1/push', { items: [{ queue, payload: 1, flow: { key: 'k', concurrency: 1 } }] }, admin);
        }
        await until(async () => (await why(admin)).json.findings.some(({ queue }) => queue === 'secret'), 'the finding');
        const { text } = await why(bearer(await sign({ ...claims, queues: ['mine'] })));
        assert.match(text, /in another queue, which is paused/);
        assert.doesNotMatch(text, /secret/);
    });
});
