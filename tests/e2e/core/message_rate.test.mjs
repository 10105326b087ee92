// The rate of messages that a token carries.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { binaryPush } from '../../lib/binary_body.mjs';
import { V1, assertRefusal, withClaims, withToken } from '../../lib/grants.mjs';
import { assertError, unique, until, useQueen } from '../../lib/queen.mjs';
import { populate } from '../../lib/tenant_routes.mjs';
import { SECRET } from '../../lib/tokens.mjs';

const assertLimited = (answer, pattern) => assertRefusal(answer, 429, 'client_rate_limited', pattern);
const items = (queue, count, more) => Array.from({ length: count }, () => ({ queue, payload: 1, ...more }));

describe('a message rate', () => {
    const c = useQueen({ workers: 2, env: { JWT_SECRET: SECRET, QUEEN_TENANCY_HEADER: 'true', QUEEN_SQS: 'true' } });
    const limited = (message_rate, headers, sub = unique()) => withClaims(c, { sub, message_rate }, headers);
    const mint = async (backend, sub) => withToken(c, (await backend.ok('POST', `${V1}/tokens`, { sub })).token);

    it('is inherited, and gives each client one budget over all workers and tokens', async () => {
        const queue = unique(), admin = await withClaims(c, {});
        const backend = withToken(c, (await c.instance.queenctl('token', '--role', 'write-only', '--sub', 'fleet', '--message-rate', '20/d',
            '--queue', queue, '--grant', 'queue={sub},ops=produce')).trim());
        const answers = await Promise.all(Array.from({ length: 30 }, async () => (await mint(backend, 'van')).push({ queue })));
        const refused = answers.filter(({ status }) => status !== 201);
        assert.equal(refused.length, 10);
        for (const answer of refused) {
            assertLimited(answer, /20 messages in 86400 s.*later/);
            assert.ok(answer.headers['retry-after'] > 3600 && answer.headers['retry-after'] <= 4320);
        }
        assert.equal((await admin.ok('GET', `${V1}/resources/queues/${queue}`)).totals.total, 20);
        const namesake = await mint(await limited('20/d'), 'van'), ofOtherTenant = await limited('20/d', { 'x-queen-tenant': randomUUID() }, 'fleet');
        for (const who of [await mint(backend, 'van-2'), namesake, backend, ofOtherTenant]) assert.equal((await who.push(...items(queue, 20))).status, 201);
        const operator = await withClaims(c, { role: 'operator' });
        assert.match((await operator.send('GET', '/metrics/prometheus')).text, /class="producing",reason="client_rate"\} 10\n/);
    });

    it('cannot be lifted by minting or by a schedule', async () => {
        const queue = unique(), van = await withClaims(c, { sub: unique(), message_rate: '2/d', queues: [queue] });
        assert.match((await van.send('POST', `${V1}/tokens`, { sub: 'a' })).headers['queen-warning'], /shares the caller's budget/);
        for (const who of [van, await mint(van, 'a')]) assert.equal((await who.push({ queue })).status, 201);
        assertLimited(await (await mint(van, 'b')).push({ queue }));
        const schedule = { everySeconds: 1, payload: 1 }, file = { queues: { [queue]: { schedules: { s: schedule } } } };
        for (const request of [['PUT', `${V1}/schedules/${queue}/s`, schedule], ['POST', `${V1}/apply`, file], ['POST', `${V1}/definitions`, file]]) {
            assertRefusal(await van.send(...request), 403, 'forbidden', /cannot store a schedule/);
        }
    });

    it('refuses a batch whole, and says if it can never fit', async () => {
        const queue = unique(), who = await limited('10/d');
        const flood = await who.push(...items(queue, 20000));
        assertLimited(flood, /has 20000; send smaller batches/);
        assert.equal(flood.headers['retry-after'], undefined);
        assert.equal((await who.push(...items(queue, 7))).status, 201);
        assertLimited(await who.push(...items(queue, 4)));
        assert.equal((await who.push({ queue: '' })).status, 400);
        assert.equal((await who.push(...items(queue, 3))).status, 201);
        assert.equal((await who.ok('GET', `${V1}/pop/queue/${queue}?batch=100&autoAck=true`)).messages.length, 10);
    });

    it('comes back with time', async () => {
        const who = await limited(5), queue = unique();
        await until(async () => (await who.push(...items(queue, 5))).status === 429, 'the budget is used up');
        await until(async () => (await who.push(...items(queue, 5))).status === 201, 'it is full again');
    });

    it('counts every way to send a message', async () => {
        const headers = { 'x-queen-tenant': randomUUID() }, w = await populate(await withClaims(c, {}, headers)), { queue } = w;
        const timer = () => ({ op: 'schedule', queue, timerKey: unique(), delayMs: 3600000, data: 1 });
        const post = (target, body) => (who) => who.send('POST', target, body());
        const raw = (who, target, body, more) => c.queen.request('POST', target, { body, headers: { ...headers, authorization: `Bearer ${who.token}`, ...more } });
        const ways = {
            delayed: (who) => who.push(...items(queue, 1, { delaySeconds: 3600 })),
            binary: (who) => raw(who, `${V1}/push`, binaryPush(0, [queue, 'p', [{ payload: '1' }]])),
            timer: post(`${V1}/timers`, () => ({ operations: [timer(), { op: 'cancel', queue, timerKey: 'none' }] })),
            transaction: post(`${V1}/transaction`, () => ({ operations: [{ type: 'push', items: items(queue, 1, { delaySeconds: 3600 }) }] })),
            'timer in a transaction': post(`${V1}/transaction`, () => ({ operations: [], timers: [timer()] })),
            link: post(`${V1}/transaction`, () => ({ operations: [{ type: 'link', queue: unique(), from: { partitionId: w.partitionId, offset: 1 } }] })),
            ephemeral: post(`${V1}/ephemeral/push`, () => ({ queue, messages: [{ payload: 1 }] })),
            sink: post('/streams/v1/cycle', () => ({ query_id: w.queryId, partition_id: w.partitionId, consumer_group: 'g', push_items: items('sink', 1) })),
            schedule: post(`${V1}/schedules/${queue}/s/run`, () => ({})),
        };
        for (const [name, send] of Object.entries(ways)) {
            const who = await limited('1/d', headers), first = await send(who);
            assert.ok(first.status < 300, `${name}: ${first.text}`);
            assertLimited(await send(who));
        }
        const who = await limited('1/d', headers);
        const sqs = (action, input) => raw(who, '/sqs', JSON.stringify(input), { 'X-Amz-Target': `AmazonSQS.${action}`, 'X-Amz-Security-Token': who.token });
        const { QueueUrl } = (await sqs('CreateQueue', { QueueName: 'mail' })).json;
        assert.equal((await sqs('SendMessage', { QueueUrl, MessageBody: 'a' })).status, 200);
        assert.match((await sqs('SendMessage', { QueueUrl, MessageBody: 'b' })).text, /RequestThrottled.*1 messages/);
    });

    it('is obeyed or refused, but never ignored', async () => {
        for (const rate of [0, -1, 1.5, 1e9, null, '', 'fast', '5/2d', '5/', true, [5], { messages: 5 }]) {
            assertError(await (await limited(rate)).push({ queue: 'q' }), 401, /message_rate must be/);
        }
        assertError(await (await withClaims(c, { 'custom:message_rate': '5' })).push({ queue: 'q' }), 401, /JWT_RATE_CLAIM/);
        await assert.rejects(c.instance.queenctl('token', '--role', 'admin', '--message-rate', '0/m'), /--message-rate must be 1 to/);
    });
});
