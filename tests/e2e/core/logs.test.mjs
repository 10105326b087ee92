// Request ids, and what the logs of the worker and of nginx say about failures.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { damageSegments } from '../../lib/internals/segments.mjs';
import { STATEMENTS } from '../../lib/internals/sessions.mjs';
import { ERROR_LEASE, unique, until, useQueen, ZERO_UUID } from '../../lib/queen.mjs';
import { search, searchTarget } from '../../lib/search.mjs';

describe('logs', () => {
    const c = useQueen({ workers: 1, env: { QUEEN_LOG_FORMAT: 'json', QUEEN_ACCESS_LOG: 'true', QUEEN_MAX_BODY_BYTES: '4096' } });
    const lines = (log) => c.instance.log(log).split('\n').filter((line) => line.startsWith('{')).map((line) => JSON.parse(line));
    const idOf = (answer) => answer.headers['x-request-id'];
    const withId = (id) => ({ headers: { 'X-Request-Id': id } });

    async function assertLogged(answer, expected, log = 'worker') {
        assert.ok(idOf(answer));
        const line = await until(() => lines(log).find((l) => l.request_id === idOf(answer)), `a line about ${answer.text}`);
        assert.deepEqual(line, { ...line, ...expected });
    }

    async function leased() {
        const queue = unique();
        await c.queen.pushItems([{ queue, transactionId: 'a', payload: 'SECRET' }]);
        const { partitionId, leaseId } = await c.queen.take(queue, ['a'], { consumerGroup: 'g' });
        return { queue, ack: { transactionId: 'a', partitionId, leaseId, consumerGroup: 'g' } };
    }

    it('keeps a plain request id and replaces any other', async () => {
        assert.equal(idOf(await c.queen.get('/status', withId('order-7:a'))), 'order-7:a');
        for (const id of ['', 'a" b', 'x'.repeat(129)]) assert.match(idOf(await c.queen.get('/status', withId(id))), /^\d+\.\d{3}-\d+-\d+$/);
    });

    it('logs a 400 with route, queue and reason, under one id in both logs', async () => {
        const answer = await c.queen.pushItems([{ queue: 'orders', partition: 5, payload: 'SECRET' }]);
        await assertLogged(answer, { message: 'request failed', route: '/api/v1/push', status: '400', queue: 'orders', reason: answer.json.error });
        await assertLogged(answer, { method: 'POST', path: '/api/v1/push', status: '400' }, 'access');
    });

    it('gives the errors of nginx an id too', async () => {
        await assertLogged(await c.queen.post('/api/v1/push', 'x'.repeat(5000)), { method: 'POST', status: '413' }, 'access');
    });

    it('escapes names', async () => {
        const queue = 'a"\n\u001b[2J\u202e';
        await assertLogged(await c.queen.pop(queue, { batch: 'many' }), { route: '/api/v1/pop/queue/*', queue });
        for (const character of ['\u001b', '\u202e']) assert.ok(!c.instance.log('worker').includes(character));
    });

    it('logs a refused ack and a rolled-back transaction, although both are answered 200', async () => {
        const { queue, ack } = await leased();
        const stale = { ...ack, leaseId: ZERO_UUID };
        await assertLogged(await c.queen.ack(stale), { message: 'ack refused', route: '/api/v1/ack', queue, group: 'g', reason: ERROR_LEASE });
        const answer = await c.queen.post('/api/v1/transaction', { operations: [{ type: 'ack', ...stale }] });
        await assertLogged(answer, { route: '/api/v1/transaction', status: '200', reason: answer.json.error });
    });

    it('logs dead letters from acks, transactions and requests', async () => {
        const expected = { message: 'message dead-lettered', partition: 'Default', transaction_id: 'a' };
        for (const send of [(ack) => c.queen.ack(ack), (ack) => c.queen.post('/api/v1/transaction', { operations: [{ type: 'ack', ...ack }] })]) {
            const { queue, ack } = await leased();
            await assertLogged(await send({ ...ack, status: 'dlq', error: 'no stock' }), { ...expected, queue, group: 'g', reason: 'no stock' });
        }
        await c.queen.push('manual', ['a']);
        const [{ partitionId }] = (await c.queen.get('/api/v1/messages?queue=manual')).json.messages;
        await assertLogged(await c.queen.post(`/api/v1/messages/${partitionId}/a/dlq`, {}), { ...expected, queue: 'manual', group: '__QUEUE_MODE__' });
    });

    it('counts and logs each damaged message once, however often its batch is delivered', async () => {
        const queue = unique();
        for (const names of [['a'], ['b', 'c'], ['d']]) await c.queen.push(queue, names);
        await damageSegments(c.instance, queue, [1]);
        const counted = async () => (await c.queen.counters()).ack_dead_letters;
        const before = await counted();
        const { partitionId, leaseId } = await c.queen.take(queue, ['a', 'd'], { consumerGroup: 'g', batch: 4 });
        const line = await until(() => lines('worker').find((l) => l.queue === queue && l.message !== 'damaged segment'), 'a line about the dead letters');
        assert.deepEqual(line, { ...line, message: 'message dead-lettered', partition: 'Default', group: 'g', reason: 'the message cannot be read' });
        assert.equal(await counted(), before + 2);
        await c.queen.ack({ transactionId: 'a', partitionId, leaseId, consumerGroup: 'g', status: 'retry' });
        await (await c.queen.take(queue, ['a', 'd'], { consumerGroup: 'g', batch: 4 })).complete();
        assert.equal(await counted(), before + 2);
    });

    it('limits a flood on one route without hiding another', async () => {
        await Promise.all(Array.from({ length: 100 }, () => c.queen.post('/api/v1/configure', '[')));
        await assertLogged(await c.queen.post('/api/v1/traces', '['), { status: '400' });
        const logged = lines('worker').filter((line) => line.route === '/api/v1/configure').length;
        assert.ok(logged >= 10 && logged <= 30, `${logged} lines`);
    });

    it('never logs payloads, tokens or lease ids', async () => {
        const options = { headers: { Authorization: 'Bearer SECRET' } };
        for (const payload of ['SECRET', '"SECRET', '{"a":1 "SECRET"}', '"SECRET\\x"']) {
            await c.queen.post('/api/v1/push?token=SECRET', `{"items":[{"queue":"q","payload":${payload}}]}`, options);
        }
        await c.queen.request('PUT', '/api/v1/kv/n/k', { body: '{"value":"SECRET\\u0000","forever":true}' });
        await assertLogged(await c.queen.extend('SECRET', '['), { path: '/api/v1/lease/*/extend' }, 'access');
        for (const log of ['worker', 'access']) assert.doesNotMatch(c.instance.log(log), /SECRET/);
    });

    it('neither logs what is searched for nor sends it to PostgreSQL', async () => {
        const [secret, queue] = [unique('wanted'), unique()];
        for (const setting of [`log_statement = 'all'`, 'log_parameter_max_length = -1', `log_error_verbosity = 'default'`])
            await c.instance.psql(`alter system set ${setting}`);
        await c.instance.psql('select pg_reload_conf()');
        const parameters = { queue, transactionId: secret, header: `h:${secret}`, text: secret };
        for (const bad of [{ text: secret.repeat(100) }, { cursor: 'x' }]) {
            const answer = await c.queen.get(searchTarget({ ...parameters, ...bad }));
            for (const log of ['worker', 'access']) await assertLogged(answer, { status: '400' }, log);
        }
        await until(async () => {
            await search(c.queen, parameters);
            return new RegExp(`${STATEMENTS.search}.*\n.*${queue}`).test(c.instance.log('postgres'));
        }, 'PostgreSQL logs the search');
        for (const log of ['worker', 'access', 'postgres'])
            for (const form of [secret, Buffer.from(secret).toString('hex')]) assert.ok(!c.instance.log(log).includes(form), log);
    });
});
