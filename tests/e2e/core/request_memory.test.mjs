// What waiting requests hold of a worker's memory, and how tenants share it.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { hold } from '../../lib/hold.mjs';
import { STOP_KEY_WRITES } from '../../lib/internals/log_locks.mjs';
import { refusals, tenant, times } from '../../lib/load_probe.mjs';
import { unique, until } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';
import { useSqs } from '../../lib/sqs.mjs';

const MIB = 1 << 20;
const WAIT = 'wait=true&timeout=120000';
// MALLOC_PERTURB_ overwrites freed memory, so a name that still points into a body shows.
const c = useSqs({ workers: 1, env: { QUEEN_WORKER_MEMORY_MB: '64', QUEEN_TENANCY_HEADER: 'true', MALLOC_PERTURB_: '35' } });

const padded = (method, route, body, bytes, options) => c.queen.request(method, route, { body: JSON.stringify(body).padEnd(bytes), ...options });
const counter = async (name) => (await c.queen.servedCounters())[name];
const parked = (count) => until(async () => await counter('pop_parked') === count, `${count} polls wait`, 60000);
const holds = (least, most) => until(() => counter('request_memory').then((bytes) => bytes >= least && bytes <= most), `${least} to ${most} bytes are held`);
const pressure = async () => (await c.queen.get('/health')).json.memory;

describe('the memory of requests', () => {
    it('every kind of poll gives its body back, and is still served', async () => {
        const queue = unique(), jobs = unique(), size = MIB;
        await c.queen.push(queue, ['old']);
        await c.queen.configure(jobs, { profile: 'jobs' });
        await c.queen.push(jobs, ['awaited']);
        const QueueUrl = c.sqs.url(unique());
        const sqs = (action, input, bytes) => padded('POST', '/sqs', input, bytes, { headers: { 'X-Amz-Target': `AmazonSQS.${action}` } });
        assert.equal((await sqs('CreateQueue', { QueueName: QueueUrl.split('/').at(-1) })).status, 200);
        const query = `${WAIT}&subscriptionMode=new`;
        const polls = [
            padded('POST', `/api/v1/pop/queues?${query}`, { queues: [{ queue: unique() }, { queue, consumerGroup: 'list' }] }, size),
            padded('GET', `/api/v1/pop/queue/${queue}?${query}&consumerGroup=one`, {}, size),
            padded('POST', '/api/v1/fetch', { entries: [{ queue, partition: 'Default', offset: 1 }], maxWaitMs: 30000 }, size),
            padded('GET', `/api/v1/ephemeral/pop?queue=${queue}&${WAIT}`, {}, size),
            padded('GET', `/api/v1/jobs/${jobs}/awaited?${WAIT}`, {}, size),
            sqs('ReceiveMessage', { QueueUrl, WaitTimeSeconds: 20, MessageAttributeNames: ['awaited'] }, size),
        ];
        await parked(polls.length);
        await quiet(c.instance);
        const measured = ({ connections }) => connections >= polls.length; // one heartbeat sets both gauges
        await until(() => c.queen.servedCounters().then(measured), 'the worker has measured itself');
        await holds(0, 0);
        assert.equal(await counter('pop_parked'), polls.length);
        await c.queen.pushItems([{ queue, payload: 'awaited' }]);
        await sqs('SendMessage', { QueueUrl, MessageBody: 'x', MessageAttributes: { awaited: { DataType: 'String', StringValue: 'x' } } });
        await c.queen.post('/api/v1/ephemeral/push', { queue, messages: [{ payload: 'awaited' }] });
        await c.queen.get(`/api/v1/pop/queue/${jobs}?autoAck=true`);
        for (const [i, answer] of (await Promise.all(polls)).entries()) assert.match(`${answer.status} ${answer.text}`, /^200 .*"awaited"/, `poll ${i}`);
        assert.equal(await pressure(), undefined);
    });

    it('a route without payloads takes its longest list, but no more than 8 MiB', async () => {
        const escaped = (i) => [...String(i).padEnd(512, 'x')].map((letter) => `\\u00${letter.charCodeAt(0).toString(16)}`).join('');
        const entries = times(1024, (i) => `{"queue":"${escaped(0)}","partition":"${escaped(i)}","offset":0,"maxBytes":1000000}`);
        assert.equal((await c.queen.post('/api/v1/fetch', `{"entries":[${entries}]}`)).status, 200);
        for (const [method, route] of [['POST', '/api/v1/pop/queues'], ['POST', '/api/v1/fetch'], ['GET', '/health'], ['POST', '/api/v1/configure'],
            ['POST', '/api/v1/consumer-groups/g/queues/q/seek'], ['POST', '/api/v1/resources/kv/list'], ['POST', '/api/v1/system/maintenance']]) {
            const answer = await padded(method, route, {}, 8 * MIB + 1);
            assert.match(`${answer.status} ${answer.text}`, /^413 .*8 MiB/);
        }
        const queue = unique();
        for (const route of ['apply', 'definitions', 'workers/w/definitions']) {
            assert.equal((await padded('POST', `/api/v1/${route}`, { queues: { [queue]: {} } }, 8 * MIB + 1)).status, 200, route);
        }
        assert.ok((await padded('PUT', `/api/v1/schedules/${queue}/s`, { everySeconds: 3600, payload: 1 }, 8 * MIB + 1)).status < 300);
    });

    it('the bodies of one tenant leave room for others, who pass those that wait', async () => {
        const [noisy, other] = times(2, () => ({ headers: { 'X-Queen-Tenant': randomUUID() } }));
        const push = (who, bytes) => padded('POST', '/api/v1/push', { items: [{ queue: 'q', payload: 1 }] }, bytes, who);
        const release = await hold(c.instance, STOP_KEY_WRITES);
        const open = [padded('PUT', '/api/v1/kv/ns/k', { value: 1, forever: true }, 40 * MIB, noisy)];
        try {
            await holds(40 * MIB, 40 * MIB);
            open.push(padded('POST', '/api/v1/apply', { queues: { q: {} } }, 23 * MIB, noisy));
            await until(async () => await pressure() === 'short', 'the second body waits');
            assert.equal((await push(other, 2 * MIB)).status, 201);
            assert.equal((await push(noisy, 0)).status, 201);
        } finally {
            await release();
        }
        assert.deepEqual((await Promise.all(open)).map(({ status }) => status), [200, 200]);
    });

    it('others go on beside a single body that fills it', async () => {
        const release = await hold(c.instance, STOP_KEY_WRITES);
        const large = padded('PUT', '/api/v1/kv/ns/k', { value: 1, forever: true }, 64 * MIB);
        const push = () => tenant(c).post('push', { items: [{ queue: 'q', payload: 1 }] });
        const pushed = await holds(64 * MIB, 64 * MIB).then(push).finally(release);
        assert.deepEqual([pushed.status, (await large).status], [201, 200]);
    });

    it('long lists are counted, and one tenant gets only its share', async () => {
        const [noisy, other] = [tenant(c), tenant(c)];
        const queues = times(500, (n) => ({ queue: `q${n}`.padEnd(512, 'q') }));
        const poll = (who, count) => who.post(`pop/queues?${WAIT}&consumerGroup=${'g'.repeat(512)}`, { queues: queues.slice(0, count) });
        const refused = [];
        times(32, (i) => poll(noisy, 500 - i % 2).then((answer) => answer && refused.push(answer.status)));
        await until(async () => refused.length + await counter('pop_parked') === 32, 'each waits or is refused', 60000);
        assert.deepEqual([...new Set(refused)], [429]);
        await holds(22 * MIB, 24 * MIB);
        const entries = [...queues, ...queues].map((entry) => ({ ...entry, offset: 0 }));
        assert.equal((await noisy.post('fetch', { entries, maxWaitMs: 30000 })).status, 429);
        assert.equal(await refusals(c, 'waiting', 'memory'), refused.length + 1);

        assert.equal((await noisy.post('fetch', { entries })).status, 200, 'a fetch that does not wait');
        const list = queues.map((entry, i) => ({ ...entry, consumerGroup: 'gh'[i % 2].repeat(512) }));
        const pop = await noisy.post('pop/queues', { queues: list });
        assert.equal(pop.status, 204, 'a pop that does not wait');

        assert.equal((await other.post('fetch', { entries, maxWaitMs: 1 })).status, 200);
        noisy.get(`pop/queue/short?${WAIT}`);
        await parked(32 - refused.length + 1);
        noisy.leave();
        await holds(0, 0);
    });

    it('so is an SQS receive that pauses in pop maintenance', async (t) => {
        const { QueueUrl } = await c.sqs.create();
        const body = `{"QueueUrl":"${QueueUrl}","WaitTimeSeconds":20,"MessageAttributeNames":["a"${' '.repeat(MIB)}]}`;
        const receive = () => c.queen.request('POST', '/sqs', { body, headers: { 'X-Amz-Target': 'AmazonSQS.ReceiveMessage' } });
        const maintain = (enabled) => c.queen.post('/api/v1/system/maintenance/pop', { enabled });
        t.after(() => maintain(false));
        await maintain(true);
        await until(async () => {
            assert.equal((await receive()).text, '{}');
            return await counter('request_memory') >= MIB;
        }, 'a heartbeat counts a paused receive');
        await holds(0, 0);
    });

    it('so are the queues of a namespace', async () => {
        const client = tenant(c);
        await client.post('push', { items: times(40, (n) => ({ queue: `ns.${n}`, payload: 1 })) });
        client.get(`pop?namespace=ns&consumerGroup=g&subscriptionMode=new&${WAIT}`);
        await holds(40 * 512, MIB);
        client.leave();
        await holds(0, 0);
    });
});
