// Runs the JavaScript and PHP consumers of docs/examples against a broker that requires a token.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { checkout, run, startInstance } from '../../lib/instance.mjs';
import { readPage, relativeLinksOf } from '../../lib/markdown.mjs';
import { Queen, unique } from '../../lib/queen.mjs';
import { bearer, SECRET, sign } from '../../lib/tokens.mjs';
import { startExample } from './example.mjs';
import { answer, hangUp, loseAnswer } from './relay.mjs';

const GROUP = 'billing & more';
const VALID = { total: 1 };

describe('the consumer examples', { timeout: 240000 }, () => {
    let instance, queen, token;
    before(async () => {
        instance = await startInstance({ workers: 1, defaultPause: true, env: { JWT_ENABLED: 'true', JWT_SECRET: SECRET } });
        queen = new Queen(instance);
        token = await sign({ sub: 'example', role: 'read-write' });
    });
    after(async () => {
        queen?.close();
        await instance?.stop();
    });

    /* Pushes the payloads as one batch, with their keys as ids, and starts a consumer on it. */
    async function consume(t, program, payloads, { env, fault } = {}) {
        const queue = unique('in/voices? #é%');
        const items = Object.entries(payloads).map(([transactionId, payload]) => ({ queue, transactionId, payload }));
        assert.equal((await queen.post('/api/v1/push', { items }, bearer(token))).status, 201);
        const example = await startExample(t, instance, [...program, queue, GROUP], { env: { QUEEN_TOKEN: token, ...env }, fault });
        const read = async (path) => (await queen.get(`/api/v1/${path}`, bearer(token))).json;
        const [name, group] = [queue, GROUP].map(encodeURIComponent);
        return Object.assign(example, {
            pending: async () => (await read(`resources/queues/${name}/depth?group=${group}`)).pending,
            holders: async () => (await read(`resources/queues/${name}/leases`)).leases.map(({ holder }) => holder),
            deadLetters: async () => (await read(`dlq?queue=${name}`)).messages,
            /* What another consumer of the group gets without waiting. */
            async available() {
                const popped = await queen.pop(queue, { consumerGroup: GROUP, batch: 10 }, bearer(token));
                return popped.status === 204 ? [] : popped.json.messages.map((m) => m.transactionId);
            },
        });
    }

    for (const program of [[process.execPath, 'consumer.mjs'], ['php', 'consumer.php']]) {
        describe(program[1], { concurrency: 4 }, () => {
            it('keeps the order around a poison message, which becomes a dead letter', async (t) => {
                const example = await consume(t, program, { a: VALID, b: { total: -1 }, c: VALID });
                await example.until(() => example.stdout.includes('c completed'));
                assert.equal(await example.stop(), 0);
                assert.deepEqual(example.lines(), ['a completed', ...Array(4).fill('b failed'), 'c completed']);
                assert.equal(await example.pending(), 0);
                const [letter, ...others] = await example.deadLetters();
                assert.deepEqual([letter.transactionId, others], ['b', []]);
                assert.match(letter.errorMessage, /the total must be positive/);
            });

            const backlog = Object.fromEntries(Array.from({ length: 21 }, (_, i) => [`m${i}`, VALID]));

            it('fetches each further batch with an ack', async (t) => {
                const fault = (route, n, example) => (route === 'ack' && n === 21 ? example.signal('SIGTERM') : undefined);
                const example = await consume(t, program, backlog, { env: { LEASE_SECONDS: 3600 }, fault });
                assert.equal(await example.ended(), 0);
                assert.deepEqual(example.lines(), Object.keys(backlog).map((id) => `${id} completed`));
                assert.deepEqual(example.requests.map((r) => r.route), ['pop', 'lease', ...Array(21).fill('ack')]);
            });

            it('names itself in its pops and its acks', async (t) => {
                const holders = [];
                const fault = async (route, n, example) => {
                    if (route === 'ack' && [2, 12].includes(n)) holders.push(...await example.holders());
                };
                const example = await consume(t, program, backlog, { fault });
                await example.until(() => holders.length === 2);
                for (const holder of holders) assert.match(holder, /^.+:\d+$/);
            });

            it('hands back a batch that an ack fetches while it stops', async (t) => {
                const fault = (route, n, example) => (route === 'ack' && n === 20 ? example.signal('SIGTERM') : undefined);
                const example = await consume(t, program, backlog, { fault });
                assert.equal(await example.ended(), 0);
                assert.deepEqual([example.lines().at(-1), await example.available()], ['m20 retry', ['m20']]);
            });

            it('outlasts an empty poll, 429, 5xx and broken connections, and obeys Retry-After', async (t) => {
                const cutShort = (response) => response.writeHead(200, { 'Content-Length': 99 }).write('{"mess', () => response.destroy());
                const faults = { pop: [answer(429, {}, { 'Retry-After': 1 }), answer(204), cutShort], lease: [answer(502, 'down')] };
                const example = await consume(t, program, { a: VALID, b: VALID }, { fault: (route, n) => faults[route]?.[n - 1] });
                await example.until(() => example.stdout.includes('b completed'));
                assert.equal(await example.stop(), 0);
                assert.deepEqual(example.lines(), ['a completed', 'b completed']);
                assert.equal(await example.pending(), 0);
                // Its own pause would be 500 ms, and load can only lengthen a pause.
                assert.ok(example.requests[1].at - example.requests[0].at > 900);
            });

            it('repeats an ack that was lost, or whose answer was', async (t) => {
                const fault = (route, n) => (route === 'ack' ? [loseAnswer, undefined, hangUp][n - 1] : undefined);
                const example = await consume(t, program, { a: VALID, b: VALID }, { fault });
                await example.until(() => example.stdout.includes('b completed'));
                assert.equal(await example.stop(), 0);
                assert.deepEqual(example.lines(), ['a completed', 'b completed']);
                assert.equal(await example.pending(), 0);
            });

            it('drops the batch after a refused ack', async (t) => {
                const fault = (route) => (route === 'ack' ? answer(200, [{ success: false }]) : undefined);
                const example = await consume(t, program, { a: VALID, b: VALID }, { fault });
                await example.until(() => example.requests.filter((r) => r.route === 'pop').length > 1);
                assert.equal(await example.stop(), 0);
                assert.deepEqual(example.lines(), ['a unconfirmed']);
                assert.equal(await example.pending(), 2);
            });

            it('renews the lease during long work, and abandons the work and the batch when that is refused', async (t) => {
                const fault = async (route, n, example) => {
                    if (route === 'ack') await example.signal('SIGTERM');
                    return route === 'lease' && n >= 3 ? answer(200, { success: false }) : undefined;
                };
                // A renewal never shortens the queue's 60 s, so this only makes the renewals frequent.
                const example = await consume(t, program, { a: { total: 1, seconds: 3600 }, b: VALID }, { env: { LEASE_SECONDS: 1 }, fault });
                assert.equal(await example.ended(), 0);
                assert.deepEqual(example.requests.slice(0, 4).map((r) => r.route), ['pop', 'lease', 'lease', 'lease']);
                assert.deepEqual(example.lines(), ['a retry']);
                assert.deepEqual(await example.available(), ['a', 'b']);
            });

            for (const [when, signal, during, lines, left] of [
                ['in mid-batch', 'SIGTERM', 'ack', ['a completed', 'b retry'], ['b', 'c']],
                ['while a batch is on its way', 'SIGINT', 'pop', ['a retry'], ['a', 'b', 'c']],
            ]) {
                it(`hands back the open messages after ${signal} ${when}`, async (t) => {
                    const fault = (route, n, example) => (route === during && n === 1 ? example.signal(signal) : undefined);
                    const example = await consume(t, program, { a: VALID, b: VALID, c: VALID }, { fault });
                    assert.equal(await example.ended(), 0);
                    assert.deepEqual(example.lines(), lines);
                    assert.deepEqual(await example.available(), left);
                });
            }

            it('stops during an outage', async (t) => {
                const example = await consume(t, program, { a: VALID }, { fault: () => hangUp });
                await example.until(() => example.requests.length > 0);
                assert.equal(await example.stop(), 0);
                assert.deepEqual(await example.available(), ['a']);
            });

            it('ends with the error when it has no token', async (t) => {
                const example = await consume(t, program, { a: VALID }, { env: { QUEEN_TOKEN: undefined } });
                assert.notEqual(await example.ended(), 0);
                assert.match(example.stdout + example.stderr, /: 401 \{"error"/);
                assert.equal(example.requests.length, 1);
            });
        });
    }

    it('raised no warning about their input', () => assert.doesNotMatch(instance.log('worker'), /input ignored or adjusted/));
});

describe('the manual', () => {
    it('is installed with its recipes and the examples that it links', async (t) => {
        const stage = fs.mkdtempSync(`${checkout}/build/docs-`);
        t.after(() => fs.rmSync(stage, { recursive: true }));
        await run('make', ['-C', checkout, 'install-docs', `DESTDIR=${stage}`, 'PREFIX=/usr'], { env: { PATH: process.env.PATH } });
        assert.deepEqual(fs.readdirSync(`${stage}/usr/share/doc/queen/examples`).map((name) => `examples/${name}`).sort(),
            relativeLinksOf('docs/concepts.md').filter((link) => link.startsWith('examples/')).sort());
        assert.deepEqual(fs.readdirSync(`${stage}/usr/share/doc/queen/recipes`), fs.readdirSync(`${checkout}/docs/recipes`));
    });

    it('names the tested version of the Python client', () => {
        const [, version] = /^queen-mq==(.*)$/m.exec(readPage('tests/clients/requirements/queen-2.txt'));
        assert.ok(readPage('docs/recipes/exactly-once.md').includes(`/pip install typing_extensions queen-mq==${version}\n`));
        assert.ok(readPage('docs/concepts.md').includes(`\`queen-mq\` ${version} `));
    });
});
