// Runs and type-checks docs/examples/orders.py with the published Python client, and runs the recipe's commands for it.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import path from 'node:path';
import { before, beforeEach, describe, it } from 'node:test';
import { startExample } from '../e2e/docs/example.mjs';
import { answer, hangUp, loseAnswer } from '../e2e/docs/relay.mjs';
import { checkout, run } from '../lib/instance.mjs';
import { blocksOf } from '../lib/markdown.mjs';
import { until, useQueen } from '../lib/queen.mjs';
import { bearer, SECRET, sign } from '../lib/tokens.mjs';
import { pythonWith } from './venv.mjs';

const SAMPLE_INVOICES = {
    ada: [{ order: 'order-1', cents: 3000, tax: 600 }, { order: 'order-3', cents: 700, tax: 140 }],
    bob: [{ order: 'order-4', cents: 1250, tax: 250 }],
};

describe('docs/examples/orders.py', { timeout: 600000 }, () => {
    const context = useQueen({ workers: 1, defaultPause: true, env: { JWT_ENABLED: 'true', JWT_SECRET: SECRET } });
    let python, token;
    before(async () => {
        python = await pythonWith('queen-2');
        token = await sign({ sub: 'example', role: 'admin' });
    });
    beforeEach(async () => {
        for (const queue of ['shop.orders', 'shop.invoices']) {
            assert.equal((await context.queen.request('DELETE', `/api/v1/resources/queues/${queue}`, bearer(token))).status, 200);
        }
    });

    const start = (t, commands, fault) => startExample(t, context.instance, [python, 'orders.py', ...commands], { env: { QUEEN_TOKEN: token }, fault });
    const read = async (target) => (await context.queen.get(`/api/v1/${target}`, bearer(token))).json;
    const drained = async () => (await read('resources/queues/shop.orders/depth?group=billing')).pending === 0;
    const outcomes = (example) => example.lines().filter((line) => / (billed|failed)$/.test(line));

    /* Pushes the orders "<customer>-0" and so on. Resolves to the invoices that they must give. */
    async function place(customers, count) {
        const ordersOf = (customer) => Array.from({ length: count }, (_, i) => ({ id: `${customer}-${i}`, cents: 500 }));
        const items = customers.flatMap((partition) => ordersOf(partition).map((payload) => (
            { queue: 'shop.orders', partition, transactionId: payload.id, payload })));
        assert.equal((await context.queen.post('/api/v1/push', { items }, bearer(token))).status, 201);
        return Object.fromEntries(customers.map((c) => [c, ordersOf(c).map(({ id }) => ({ order: id, cents: 500, tax: 100 }))]));
    }

    /* The payloads that a pop of the group gets now, by partition. */
    async function available(queue, consumerGroup) {
        const popped = await context.queen.pop(queue, { consumerGroup, batch: 1000, partitions: 64 }, bearer(token));
        const found = {};
        for (const { partition, data } of popped.status === 204 ? [] : popped.json.messages) (found[partition] ??= []).push(data);
        return found;
    }
    const invoices = () => available('shop.invoices', 'test');

    it('passes mypy --strict, which refuses an untyped function', async () => {
        const mypy = [await pythonWith('mypy'), '-m', 'mypy', '--strict', '--python-executable', python, '--cache-dir', 'build/clients/mypy-cache'];
        const check = (...args) => run(mypy[0], [...mypy.slice(1), ...args], { cwd: checkout });
        await check('docs/examples', '--exclude', 'flask_app');
        await assert.rejects(check('-c', 'def f(x): pass'), /no-untyped-def/);
    });

    it('bills orders that were placed twice once, and retries the poison order until it is a dead letter', async (t) => {
        const example = await start(t, ['setup', 'place', 'place', 'bill']);
        await example.until(() => outcomes(example).length >= 7);
        assert.equal(await example.stop(), 0);
        assert.deepEqual(outcomes(example).filter((line) => line !== 'order-4 billed'),
            ['order-1 billed', ...Array(4).fill('order-2 failed'), 'order-3 billed']);
        assert.ok(await drained());
        assert.deepEqual(await invoices(), SAMPLE_INVOICES);
        assert.deepEqual((await read('dlq?queue=shop.orders')).messages.map((m) => [m.transactionId, m.errorMessage]),
            [['order-2', 'the amount must be positive']]);
        const { options } = await read('resources/queues/shop.orders');
        assert.deepEqual([options.retryDelay, options.retryBackoff], [250, 2]);
    });

    for (const [when, signal, during, billed] of [['in mid-batch', 'SIGTERM', 'transaction', 1], ['while a batch is on its way', 'SIGINT', 'pop', 0]]) {
        it(`hands back the open orders after ${signal} ${when}`, async (t) => {
            const { ada } = await place(['ada'], 3);
            const example = await start(t, ['bill'], (route, n, self) => (route === during && n === 1 ? self.signal(signal) : undefined));
            assert.equal(await example.ended(), 0);
            assert.deepEqual((await invoices()).ada ?? [], ada.slice(0, billed));
            assert.deepEqual((await available('shop.orders', 'billing')).ada.map((o) => o.id), ada.slice(billed).map((i) => i.order));
        });
    }

    for (const [name, faults] of [
        ['the answer to a commit is lost', { transaction: [loseAnswer] }],
        ['every attempt at a commit fails', { transaction: [undefined, hangUp, answer(503, { error: 'timeout' }), hangUp] }],
        ['a pop gets 429 and a renewal is refused', { pop: [answer(429, {}, { 'Retry-After': 1 })], lease: [undefined, answer(200, { success: false })] }],
    ]) {
        it(`writes each invoice once when ${name}`, async (t) => {
            // The lease outlasts the test, so the example has to hand the batch back.
            await context.queen.post('/api/v1/configure', { queue: 'shop.orders', options: { leaseTime: 3600, retryLimit: 0 } }, bearer(token));
            const expected = await place(['ada'], 3);
            const example = await start(t, ['bill'], (route, n) => faults[route]?.[n - 1]);
            await example.until(drained);
            assert.equal(await example.stop(), 0);
            assert.deepEqual(await invoices(), expected);
        });
    }

    it('writes each invoice once and in order when two consumers take over from a killed one', async (t) => {
        const expected = await place(['ada', 'bob', 'cyd', 'dan'], 15);
        const killed = await start(t, ['bill'], (route, n, self) => (route === 'transaction' && n === 3 ? self.signal('SIGKILL') : undefined));
        assert.equal(await killed.ended(), 'SIGKILL');
        await context.instance.psql("update queen.log_consumers set lease_expires_at = now() where lease_expires_at > now()");
        const others = [await start(t, ['bill']), await start(t, ['bill'])];
        await others[0].until(async () => others.every((example) => example.requests.length > 0) && await drained());
        for (const example of others) assert.equal(await example.stop(), 0);
        assert.deepEqual(await invoices(), expected);
    });

    it("is installed and started by the recipe's commands, with Debian's Python", async (t) => {
        const directory = fs.mkdtempSync(path.join(checkout, 'build/clients/readme-'));
        fs.symlinkSync(path.join(checkout, 'docs'), path.join(directory, 'docs'));
        const { text } = blocksOf('docs/recipes/exactly-once.md').find((block) => block.text.includes('pip install'));
        const env = { ...process.env, PATH: '/usr/bin:/bin', QUEEN_URL: context.instance.url, QUEEN_TOKEN: token };
        const shell = spawn('bash', ['-ec', text.replace(/^\$ /gm, '')], { cwd: directory, env, stdio: ['ignore', 'pipe', 'pipe'], detached: true });
        const closed = once(shell, 'close');
        t.after(async () => {
            if (shell.exitCode === null && shell.signalCode === null) process.kill(-shell.pid, 'SIGKILL');
            await closed;
            fs.rmSync(directory, { recursive: true });
        });
        let output = '';
        for (const stream of [shell.stdout, shell.stderr]) stream.on('data', (part) => (output += part));
        await until(() => shell.exitCode !== null || output.match(/ billed$/gm)?.length === 3, () => output, 300000);
        assert.equal(shell.exitCode, null, output);
        process.kill(-shell.pid, 'SIGINT');
        await closed;
        assert.match(output, /stopping\n[^]*Queen client closed/);
        assert.deepEqual(await invoices(), SAMPLE_INVOICES);
    });

    it('raised no warning about its input', () => assert.doesNotMatch(context.instance.log('worker'), /input ignored or adjusted/));
});
