// Runs the commands of the README and the introductory pages, as a reader would paste them.
//
// The sh blocks of a page run in order in one bash. A block must print exactly the text block that
// follows it, or nothing if none does. Only the broker's address is replaced.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { after, before, describe, it } from 'node:test';
import { checkout, run, startInstance } from '../../lib/instance.mjs';
import { blocksOf, proseOf, readPage } from '../../lib/markdown.mjs';
import { Queen, until } from '../../lib/queen.mjs';
import { answer, hangUp, routeOf, startRelay } from './relay.mjs';

const ADDRESS = 'http://127.0.0.1:6632';
const END_OF_BLOCK = '--- end of block\n';

/* Every block of these pages by language, so that none can drop out of the test unnoticed. '' is a diagram. */
const PAGES = {
    'README.md': { sh: 4, text: 2, python: 1 },
    'docs/concepts.md': { '': 1, sh: 2, text: 2 },
    'docs/transactions.md': { sh: 9, text: 8, sql: 2 },
    'docs/queues.md': { sh: 5, text: 5 },
};

/* The sh blocks, each with the output that the page shows for it. */
function commandsOf(page) {
    const blocks = blocksOf(page);
    return blocks.flatMap((block, i) => {
        if (block.language === 'text') assert.equal(blocks[i - 1]?.language, 'sh', `${page}:${block.line}: output without a command`);
        return block.language === 'sh' ? [{ ...block, output: blocks[i + 1]?.language === 'text' ? blocks[i + 1].text : '' }] : [];
    });
}

/* Starts bash on the blocks, in a process group that ends with the test. */
function paste(t, blocks, url) {
    const script = blocks.map((block) => `${block.text}[ $? = 0 ] || echo 'the block at line ${block.line} failed' >&2\n`)
        .map((text) => `${text}printf %s '${END_OF_BLOCK}'\n`).join('');
    assert.doesNotMatch(script.replaceAll(ADDRESS, ''), /6632|localhost|:\/\//, 'an address that the test cannot replace');
    const child = spawn('bash', ['-u', '-c', script.replaceAll(ADDRESS, url)],
        { env: { PATH: process.env.PATH }, stdio: ['ignore', 'pipe', 'pipe'], detached: true });
    const shell = { stdout: '', stderr: '', ended: false, outputs: () => shell.stdout.split(END_OF_BLOCK) };
    for (const stream of ['stdout', 'stderr']) child[stream].on('data', (part) => (shell[stream] += part));
    shell.closed = once(child, 'close').then(() => (shell.ended = true));
    t.after(async () => {
        if (child.exitCode === null && child.signalCode === null) process.kill(-child.pid, 'SIGKILL');
        await shell.closed;
    });
    return shell;
}

async function assertOutputs(t, blocks, url) {
    const shell = paste(t, blocks, url);
    await shell.closed;
    assert.equal(shell.stderr, '');
    assert.deepEqual(shell.outputs(), [...blocks.map((block) => block.output), '']);
}

describe('the commands of the manual', { timeout: 240000 }, () => {
    let instance, queen;
    const pending = async (queue, group) => (await queen.get(`/api/v1/resources/queues/${queue}/depth?group=${group}`)).json.pending;
    const payloads = async (queue) => (await queen.pop(queue, { consumerGroup: 'test', batch: 10, wait: true })).json.messages.map((m) => m.data);

    // The pages use fixed names, so they get an instance of their own.
    before(async () => {
        instance = await startInstance({ workers: 1 });
        queen = new Queen(instance);
    });
    after(async () => {
        queen?.close();
        await instance?.stop();
    });

    for (const [page, expected] of Object.entries(PAGES)) {
        it(`${page} has no block that this test leaves out`, () => {
            const found = {};
            for (const { language } of blocksOf(page)) found[language] = (found[language] ?? 0) + 1;
            assert.deepEqual(found, expected);
            assert.doesNotMatch(proseOf(page), /```|~~~|\n\n {4}/, 'an unclosed or indented block');
        });
    }

    // `make -n test` would run the recipe's "+" line, so the targets are looked up in make's database.
    it('README.md: the make commands name targets and settings that exist', async () => {
        const database = await run('make', ['-C', checkout, '-np', 'help'], { env: { PATH: process.env.PATH } });
        for (const line of commandsOf('README.md')[0].text.trimEnd().split('\n')) {
            const [, setting, target] = /^(?:(\w+)=\S+ )?make ([\w-]+) *(?:#.*)?$/.exec(line) ?? assert.fail(`not a make command: ${line}`);
            assert.ok(new RegExp(`^${target}:.*\\n# +Phony target`, 'm').test(database), `no target ${target}`);
            if (setting) assert.ok(readPage('docs/configuration.md').includes(`\`${setting}\``), `no setting ${setting}`);
        }
    });

    it('README.md: push, pop, ack and retention', async (t) => {
        // The last block needs PyPI, so tests/clients/examples.test.mjs runs it.
        assert.match(commandsOf('README.md').at(-1).text, /pip install/);
        await assertOutputs(t, commandsOf('README.md').slice(1, -1), instance.url);
        assert.equal(await pending('orders', 'billing'), 0);
        const { options } = (await queen.get('/api/v1/resources/queues/orders')).json;
        assert.deepEqual([options.retentionEnabled, options.completedRetentionSeconds], [true, 24 * 3600]);
    });

    describe('docs/concepts.md: the consumer loop', () => {
        /* Runs the page until the loop ends. reply(route) may return an answer that replaces the broker's. */
        async function consume(t, reply) {
            await queen.delete('invoices');
            const routes = [];
            const url = await startRelay(t, instance.url, (request, response) => {
                const send = reply(routeOf(request), routes);
                routes.push(routeOf(request));
                send?.(response);
                return send !== undefined;
            });
            const shell = paste(t, commandsOf('docs/concepts.md'), url);
            await until(() => shell.ended, () => `the loop ends, after ${routes} and ${shell.stdout}`, 60000);
            return { shell, routes };
        }

        it('outlasts empty polls and outages, prints what the page shows, and stops at a 4xx', async (t) => {
            const faults = [answer(204), answer(503, { error: 'timeout' }), hangUp];
            const [push, loop] = commandsOf('docs/concepts.md');
            const acks = loop.output.trimEnd().split('\n').length;
            const { shell } = await consume(t, (route, earlier) => {
                if (route !== 'pop') return undefined;
                return earlier.filter((r) => r === 'ack').length >= acks ? answer(403, { error: 'forbidden' }) : faults.shift();
            });
            assert.deepEqual(shell.outputs(), [push.output, loop.output, '']);
            assert.match(shell.stderr, /^curl: .*\n\{"error":"forbidden"\}403\n$/);
            assert.equal(await pending('invoices', 'billing'), 0);
            assert.deepEqual((await queen.dlq({ queue: 'invoices' })).json.messages.map((m) => m.transactionId), ['invoice-2']);
        });

        for (const [name, refused, send, expected] of [
            ['a refused renewal', 'lease', answer(200, { success: false }), ['push', 'pop', 'lease', 'pop']],
            ['a renewal without an answer', 'lease', hangUp, ['push', 'pop', 'lease', 'pop']],
            ['a refused ack', 'ack', answer(200, [{ success: false }]), ['push', 'pop', 'lease', 'ack', 'pop']],
        ]) {
            it(`drops the batch after ${name}`, async (t) => {
                const { routes } = await consume(t, (route, earlier) => {
                    if (route === refused) return send;
                    return route === 'pop' && earlier.includes('pop') ? answer(403, {}) : undefined;
                });
                assert.deepEqual(routes, expected);
            });
        }
    });

    it('docs/transactions.md: a transaction, a timer and a lock', async (t) => {
        await assertOutputs(t, commandsOf('docs/transactions.md'), instance.url);
        assert.equal(await pending('payments', 'shop'), 0);
        assert.deepEqual(await payloads('receipts'), [{ paid: 30 }]);
        assert.deepEqual(await payloads('reports'), [{ rows: 12 }]);
        assert.equal((await queen.get('/api/v1/timers/reminders/cart-8')).json.found, false);
    });

    it('docs/transactions.md: a push from SQL, under a role with only the listed grants', async () => {
        const [push, grants] = blocksOf('docs/transactions.md').filter((block) => block.language === 'sql');
        await instance.psql('create role shop; create table public.orders (id int, customer text); grant insert on public.orders to shop');
        await instance.psql(grants.text);
        await instance.psql(`set role shop; set search_path = public; ${push.text}`);
        const { json } = await queen.popPartition('orders', 'c7', { consumerGroup: 'test', wait: true });
        assert.deepEqual(json.messages.map((m) => [m.transactionId, m.data]), [['order-42', { id: 42 }]]);
    });

    it('docs/queues.md: options, pauses, limits and an ephemeral queue', async (t) => {
        await assertOutputs(t, commandsOf('docs/queues.md'), instance.url);
    });

    it('none of them raised a warning about its input', () => {
        assert.doesNotMatch(instance.log('worker'), /input ignored or adjusted/);
    });
});
