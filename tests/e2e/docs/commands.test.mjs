// Runs the commands of the README, the guide to events, the recipes and the page on queues, as a reader would paste them.
//
// The sh blocks of a page run in order in one bash. A block must print exactly the text block that
// follows it, or nothing if none does. Only the broker's address is replaced. UUIDs and times may differ.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { checkout, freePort, run, startInstance } from '../../lib/instance.mjs';
import { blocksOf, proseOf, readPage } from '../../lib/markdown.mjs';
import { startPostgres } from '../../lib/postgres.mjs';
import { Queen, until } from '../../lib/queen.mjs';
import { SECRET } from '../../lib/tokens.mjs';
import { answer, hangUp, routeOf, startRelay } from './relay.mjs';

const ADDRESS = 'http://127.0.0.1:6632';
const END_OF_BLOCK = '--- end of block\n';
const PROGRAMS = path.resolve(checkout, process.env.QUEEN_BUILD_DIR ?? 'build', 'bin');
const RECIPES = fs.readdirSync(`${checkout}/docs/recipes`).map((file) => path.basename(file, '.md'));

/* Every block of these pages by language, so that none can drop out of the test unnoticed. */
const PAGES = {
    'README.md': { 'sh': 3, 'text': 1, 'console': 1, 'js': 1, '': 1 }, // tests/clients/packages.test.mjs runs its first job.
    'docs/events.md': { sh: 18, text: 17 },
    'docs/queues.md': { sh: 9, text: 9 },
    'docs/recipes/README.md': { sh: 1 },
    'docs/recipes/delays-and-schedules.md': { sh: 4, text: 4 },
    'docs/recipes/devices.md': { sh: 5, text: 4 },
    'docs/recipes/erasing.md': { sh: 3, text: 3 },
    'docs/recipes/exactly-once.md': { sh: 3, text: 3, console: 1 },
    'docs/recipes/locks-and-kv.md': { sh: 5, text: 5 },
    'docs/recipes/projection.md': { sql: 1, sh: 2, text: 2, js: 1 }, // projection.test.mjs runs its Node consumer.
    'docs/recipes/queue-file.md': { sh: 2, text: 2 },
    'docs/recipes/snapshots.md': { sh: 4, text: 4 },
    'docs/recipes/sql-outbox.md': { sql: 2 },
    'docs/recipes/streams.md': { sh: 2, text: 1 },
    'docs/recipes/testing.md': { sh: 4, text: 1 }, // The last block needs a container engine.
    'docs/recipes/traces.md': { sh: 1, text: 1 },
    'docs/recipes/webhooks.md': { sh: 3, text: 3, console: 1 },
    'docs/runner.md': { sh: 1, text: 1, php: 1, ini: 1 },
};

/* The sh blocks, each with the output that the page shows for it. */
function commandsOf(page) {
    const blocks = blocksOf(page);
    return blocks.flatMap((block, i) => {
        if (block.language === 'text') assert.equal(blocks[i - 1]?.language, 'sh', `${page}:${block.line}: output without a command`);
        return block.language === 'sh' ? [{ ...block, output: blocks[i + 1]?.language === 'text' ? blocks[i + 1].text : '' }] : [];
    });
}

const isEndless = (block) => block.text.includes('while true');

/* Each recipe starts with the functions of the recipes' index. */
const recipeOf = (name) => [...commandsOf('docs/recipes/README.md'), ...commandsOf(`docs/recipes/${name}.md`)];

/* Starts bash on the blocks, in a process group that ends with the test. */
function paste(t, blocks, url) {
    const script = blocks.map((block) => `${block.text}[ $? = 0 ] || echo 'the block at line ${block.line} failed' >&2\n`)
        .map((text) => `${text}printf %s '${END_OF_BLOCK}'\n`).join('');
    assert.doesNotMatch(script.replaceAll(ADDRESS, ''), /6632|localhost|:\/\//, 'an address that the test cannot replace');
    const child = spawn('bash', ['-u', '-c', script.replaceAll(ADDRESS, url)],
        { env: { PATH: `${PROGRAMS}:${process.env.PATH}`, QUEENCTL_URL: url }, stdio: ['ignore', 'pipe', 'pipe'], detached: true });
    const shell = { stdout: '', stderr: '', ended: false, outputs: () => shell.stdout.split(END_OF_BLOCK) };
    for (const stream of ['stdout', 'stderr']) child[stream].on('data', (part) => (shell[stream] += part));
    shell.closed = once(child, 'close').then(() => (shell.ended = true));
    t.after(async () => {
        if (child.exitCode === null && child.signalCode === null) process.kill(-child.pid, 'SIGKILL');
        await shell.closed;
    });
    return shell;
}

const masked = (output) => output
    .replace(/[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}/g, 'UUID')
    .replace(/"createdAt": "[\d-]{10}T[\d:.]{15}Z"/g, '"createdAt": TIME');

async function assertOutputs(t, blocks, url, notes = []) {
    const shell = paste(t, blocks, url);
    await shell.closed;
    assert.deepEqual(shell.stderr.split('\n').filter((line) => !notes.some((note) => note.test(line))), ['']);
    assert.deepEqual(shell.outputs().map(masked), [...blocks.map((block) => masked(block.output)), '']);
}

describe('the commands of the manual', { timeout: 240000 }, () => {
    let instance, queen;
    const pending = async (queue, group) => (await queen.get(`/api/v1/resources/queues/${queue}/depth?group=${group}`)).json.pending;
    const payloads = async (queue) => (await queen.pop(queue, { consumerGroup: 'test', batch: 10, wait: true })).json.messages.map((m) => m.data);

    // The pages use fixed names, so they get an instance of their own.
    before(async () => {
        instance = await startInstance({ workers: 1, defaultPause: true });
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

    it('lists every recipe', () => assert.deepEqual(RECIPES.filter((name) => !PAGES[`docs/recipes/${name}.md`]), []));

    // `make -n test` would run the recipe's "+" line, so the targets are looked up in make's database.
    it('README.md: the make commands name targets and settings that exist', async () => {
        const database = await run('make', ['-C', checkout, '-np', 'help'], { env: { PATH: process.env.PATH } });
        for (const line of commandsOf('README.md')[0].text.trimEnd().split('\n')) {
            const [, setting, target] = /^(?:(\w+)=\S+ )?make ([\w-]+) *(?:#.*)?$/.exec(line) ?? assert.fail(`not a make command: ${line}`);
            assert.ok(new RegExp(`^${target}:.*\\n# +Phony target`, 'm').test(database), `no target ${target}`);
            if (setting) assert.ok(readPage('docs/configuration.md').includes(`\`${setting}\``), `no setting ${setting}`);
        }
    });

    it('README.md: a push, a pop and an ack print what it shows, twice', (t) => {
        const block = commandsOf('README.md').at(-1);
        return assertOutputs(t, [block, block], instance.url);
    });

    it('docs/runner.md: a job runs once, even if its push is repeated', async (t) => {
        const [block] = commandsOf('docs/runner.md');
        await assertOutputs(t, [block, { ...block, output: '' }], instance.url, [/^Created the queue/, /^queenctl: (working on|joining)/, /^completed mail-1 /]);
        assert.equal((await queen.get('/api/v1/jobs/mail/mail-1')).json.state, 'completed');
    });

    it('docs/events.md: all but the endless consumer print what it shows, twice', (t) => {
        const blocks = commandsOf('docs/events.md').filter((block) => !isEndless(block));
        return assertOutputs(t, [...blocks, ...blocks], instance.url);
    });

    describe('the consumer loop of docs/events.md', () => {
        const [functions, push, ...others] = commandsOf('docs/events.md');
        const loop = others.find(isEndless);

        /* Pushes the invoices, and runs until the loop ends. reply(route) may return an answer that replaces the broker's. */
        async function consume(t, reply) {
            await queen.delete('invoices');
            const routes = [];
            const url = await startRelay(t, instance.url, (request, response) => {
                const send = reply(routeOf(request), routes);
                routes.push(routeOf(request));
                send?.(response);
                return send !== undefined;
            });
            const shell = paste(t, [functions, push, loop], url);
            await until(() => shell.ended, () => `the loop ends, after ${routes} and ${shell.stdout}`, 60000);
            return { shell, routes };
        }

        it('outlasts empty polls and outages, prints what the page shows, and stops at a 4xx', async (t) => {
            const faults = [answer(204), answer(503, { error: 'timeout' }), hangUp];
            const acks = loop.output.trimEnd().split('\n').length;
            const { shell } = await consume(t, (route, earlier) => {
                if (route !== 'pop') return undefined;
                return earlier.filter((r) => r === 'ack').length >= acks ? answer(403, { error: 'forbidden' }) : faults.shift();
            });
            assert.deepEqual(shell.outputs(), ['', push.output, loop.output, '']);
            assert.match(shell.stderr, /^curl: .*\n\{"error":"forbidden"\}403\n$/);
            assert.equal(await pending('invoices', 'shipping'), 0);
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

    /* What a recipe must leave behind, besides printing what its page shows. */
    const EFFECTS = {
        'delays-and-schedules': async () => assert.equal((await queen.get('/api/v1/jobs/reminders/cart-7')).json.history[0].outcome, 'postponed'),
        'exactly-once': async () => assert.deepEqual([await pending('payments', 'shop'), await payloads('receipts')], [0, [{ paid: 30 }]]),
        'locks-and-kv': async () => assert.deepEqual(await payloads('nightly-reports'), [{ rows: 12 }]),
        streams: async () => assert.equal(await pending('readings', 'streams.usage'), 0),
    };
    /* The lines that a recipe may write to standard error. */
    const NOTES = { erasing: [/^To erase permanently/, /^Backups and copies/], 'queue-file': [/^Made 4 changes/, /^Would make 2 changes/] };
    const WITH_OWN_TEST = ['README', 'devices', 'projection', 'snapshots', 'sql-outbox', 'testing'];

    describe('the recipe', { concurrency: 3 }, () => {
        for (const name of RECIPES.filter((recipe) => !WITH_OWN_TEST.includes(recipe))) {
            it(name, async (t) => {
                await assertOutputs(t, recipeOf(name), instance.url, NOTES[name]);
                await EFFECTS[name]?.();
            });
        }
    });

    it('the recipe snapshots, twice', (t) => {
        const blocks = recipeOf('snapshots');
        return assertOutputs(t, [{ text: `cd '${checkout}/docs'\n`, output: '' }, ...blocks, ...blocks], instance.url);
    });

    it('the recipe devices', async (t) => {
        const secured = await startInstance({ workers: 2, defaultPause: true, env: { JWT_SECRET: SECRET } });
        t.after(() => secured.stop());
        const settings = { text: `export JWT_SECRET=${SECRET}\n`, output: '' };
        await assertOutputs(t, [settings, ...recipeOf('devices')], secured.url, [/^Delayed messages to cancel: 1\./]);
        assert.doesNotMatch(secured.log('worker'), /input ignored or adjusted/);
    });

    it('the recipe projection', async (t) => {
        const database = await startPostgres();
        t.after(() => database.remove());
        await database.psql(blocksOf('docs/recipes/projection.md')[0].text);
        const address = { text: `DATABASE_URL='host=127.0.0.1 port=${database.port} user=queen dbname=postgres'\n`, output: '' };
        const notes = [/^bookings has no group balances yet/, /^Messages to skip: 0\./, /^Dead letters to replay: 1\./, /^Every consumer group/];
        await assertOutputs(t, [address, ...recipeOf('projection')], instance.url, notes);
        assert.equal(await pending('bookings', 'balances'), 0);
        assert.equal(await database.psql('select next_offset from projected_partitions'), '3');
    });

    it('the recipe sql-outbox, under a role with only the listed grants', async () => {
        const [setUp, push] = blocksOf('docs/recipes/sql-outbox.md');
        await instance.psql(setUp.text);
        const [, configure] = /`queenctl (configure .+?)`/.exec(proseOf('docs/recipes/sql-outbox.md'));
        await run(`${PROGRAMS}/queenctl`, configure.split(' '), { env: { QUEENCTL_URL: instance.url } });
        await instance.psql(`set role shop; set search_path = public; ${push.text}`);
        const { json } = await queen.pop('confirmations', { consumerGroup: 'test', wait: true });
        assert.deepEqual(json.messages.map((m) => [m.transactionId, m.data]), [['order-1', { id: 1 }]]);
        await queen.post('/api/v1/jobs/confirmations/order-1/cancel', { running: true });
        const { state, history } = (await queen.get('/api/v1/jobs/confirmations/order-1')).json;
        assert.deepEqual([state, history.map((attempt) => attempt.outcome)], ['cancelled', ['cancelled']]);
    });

    it('the recipe testing, which ignores the settings of its caller and leaves nothing behind', async (t) => {
        const tmp = fs.mkdtempSync(`${os.tmpdir()}/t`);
        t.after(() => fs.rmSync(tmp, { recursive: true }));
        fs.chmodSync(tmp, 0o755);
        fs.writeFileSync(`${tmp}/queen`, `#!/bin/sh\nQUEEN_BUILD_DIR='${PROGRAMS}/..' exec '${checkout}/deploy/queen.sh' "$@"`, { mode: 0o755 });
        const [start, reset, stop] = commandsOf('docs/recipes/testing.md');
        const timerOnly = `curl -fsS -o /dev/null $QUEENCTL_URL/api/v1/timers \
            -d '{"operations":[{"op":"schedule","queue":"a b/c","timerKey":"k","txn":"t","delayMs":900000,"payload":"MQ=="}]}'`;
        const script = [`trap '${stop.text}' EXIT`, start.text, timerOnly, reset.text, 'curl -sS $QUEENCTL_URL/api/v1/resources/timers | jq .timers'];
        const env = { PATH: `${tmp}:${PROGRAMS}:${process.env.PATH}`, TMPDIR: tmp, TEST_PORT: `${await freePort()}`, QUEEN_DATABASE_URL: `host=${tmp}` };
        assert.equal((await run('bash', ['-ec', script.join('\n')], { env })).trimEnd(), `${reset.output}[]`);
        assert.deepEqual(fs.readdirSync(tmp), ['queen']);
    });

    it('docs/queues.md: options, retention, pauses and an ephemeral queue', async (t) => {
        await assertOutputs(t, commandsOf('docs/queues.md'), instance.url);
        const { options } = (await queen.get('/api/v1/resources/queues/emails')).json;
        assert.deepEqual([options.retentionEnabled, options.completedRetentionSeconds], [true, 24 * 3600]);
    });

    it('none of them raised a warning about its input', () => {
        assert.doesNotMatch(instance.log('worker'), /input ignored or adjusted/);
    });
});
