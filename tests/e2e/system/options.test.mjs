// What depends on the settings of an instance: the ack and pop topics once more with accelerators switched
// off and with other numbers of workers; wake-ups with the fallback poll out of the way; defaults.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { readdirSync } from 'node:fs';
import path from 'node:path';
import { describe, it } from 'node:test';
import { pathToFileURL } from 'node:url';
import { checkout, startInstance } from '../../lib/instance.mjs';
import { Queen, unique, until, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';
import { sized, SOAK } from '../../lib/soak.mjs';

const e2e = path.join(checkout, 'tests/e2e');
const topics = (pattern) => ['ack', 'pop'].flatMap((folder) => readdirSync(path.join(e2e, folder)).filter((f) => pattern.test(f)).map((f) => path.join(e2e, folder, f)));
const ackTopics = topics(/^(ack_|retry_dlq|lease_extend)/);
// pop_turns is a load of crowds and large answers.
const popTopics = topics(/^(pop|long_poll|autopilot|conflation|ordering)/).filter((file) => SOAK || !file.includes('pop_turns'));

/* Runs test files against an instance; gives their output when one fails. One process imports them all, which `node --test` would not. */
function run(files, instance, env) {
    const imports = files.map((file) => `import ${JSON.stringify(pathToFileURL(file))};`).join('');
    return new Promise((resolve) => {
        const child = spawn(process.execPath, ['--test-reporter=spec', '--input-type=module', '--eval', imports], {
            env: { ...process.env, NODE_TEST_CONTEXT: undefined, ...env, QUEEN_TEST_URL: instance.url, QUEEN_TEST_RUN_DIR: instance.runDir },
        });
        let output = '';
        child.stdout.on('data', (d) => { output += d; });
        child.stderr.on('data', (d) => { output += d; });
        child.on('close', (code) => resolve({ code, output }));
    });
}

const failuresIn = (output) => (output.includes('failing tests') ? output.slice(output.indexOf('failing tests')).slice(0, 20000) : output.slice(-20000));

async function withInstance(settings, fn) {
    const instance = await startInstance(settings);
    const queen = new Queen(instance);
    try {
        await fn(instance, queen);
    } finally {
        queen.close();
        await instance.stop();
    }
}

// Two at a time: each has an instance of its own, and mostly waits.
describe('settings', { concurrency: 2 }, () => {
    // The topics' own run has all accelerators on. The mixtures are for make soak.
    const combinations = sized([{ workers: 1, env: { QUEEN_ACK_REGISTRY: '0', QUEEN_ACK_FUSION: '0', QUEEN_READY_BOARD: '0' } }], [
        { workers: 2, env: { QUEEN_ACK_REGISTRY: '0', QUEEN_ACK_FUSION: '1' } },
        { workers: 2, env: { QUEEN_ACK_REGISTRY: '1', QUEEN_ACK_FUSION: '0' } },
        { workers: 3, env: { QUEEN_ACK_REGISTRY: '1', QUEEN_ACK_FUSION: '1' } },
    ]);
    for (const settings of combinations) {
        it(`acks answer the same with ${settings.workers} workers and ${JSON.stringify(settings.env)}`, { timeout: 600000 }, async () => {
            await withInstance(settings, async (instance) => {
                const { code, output } = await run(ackTopics, instance, settings.env);
                assert.equal(code, 0, failuresIn(output));
                assert.match(output, /pass [1-9]\d\d/, 'the topics were really run');
            });
        });
    }

    it('pops answer the same without the ready board', { timeout: 600000 }, async () => {
        const settings = { workers: 2, env: { QUEEN_READY_BOARD: '0' } };
        await withInstance(settings, async (instance, queen) => {
            const { code, output } = await run(popTopics, instance, settings.env);
            assert.equal(code, 0, failuresIn(output));
            assert.match(output, /pass [1-9]\d\d/, 'the topics were really run');
            assert.equal((await queen.status()).board.lists, 0, 'and without it');
        });
    });

    it('nothing that wakes a poll leans on the fallback', { timeout: 600000 }, async () => {
        const settings = { workers: 2, env: { QUEEN_FALLBACK_POLL_MS: '60000' } };
        await withInstance(settings, async (instance) => {
            const files = topics(/^(long_poll|pop_gates)\./);
            const { code, output } = await run(files, instance, settings.env);
            assert.equal(code, 0, failuresIn(output));
        });
    });

    describe('with one worker', { concurrency: 1 }, () => {
        const c = useQueen({ workers: 1, env: { DEFAULT_SUBSCRIPTION_MODE: 'new', DEFAULT_TIMEOUT: '1500' } });

        it('DEFAULT_SUBSCRIPTION_MODE=new and DEFAULT_TIMEOUT', { timeout: 120000 }, async () => {
            const { queen } = c;
            const queue = unique();
            await queen.push(queue, ['old']);
            await queen.nothing(queue, { consumerGroup: 'default' });
            await queen.take(queue, ['old'], { consumerGroup: 'all', subscriptionMode: 'all' });
            await queen.take(queue, ['old'], { consumerGroup: 'empty', subscriptionMode: '' });
            await queen.take(queue, ['old'], { consumerGroup: 'from', subscriptionFrom: '2020-01-01T00:00:00Z' });
            await queen.take(queue, ['old']);
            await queen.push(queue, ['new']);
            await queen.take(queue, ['new'], { consumerGroup: 'default' });
            const started = Date.now();
            assert.equal((await queen.pop(unique(), { wait: true })).status, 204);
            const ms = Date.now() - started;
            assert.ok(ms >= 1000 && ms < 30000, `${ms} ms`); // without the setting it waits for 30 s
        });

        it('a batch that one worker delivered takes the fast path through another', { timeout: 120000 }, async () => {
            const { instance, queen } = c;
            const queues = Array.from({ length: 10 }, () => unique());
            const batches = [];
            for (const queue of queues) {
                await queen.push(queue, ['a', 'b', 'c']);
                batches.push(await queen.take(queue, ['a', 'b', 'c']));
            }
            const [old] = instance.pids().worker;
            process.kill(old, 'SIGKILL');
            await until(() => instance.pids().worker.some((pid) => pid !== old), 'a new worker is there');
            await until(async () => (await queen.get('/health')).status === 200, 'it serves');
            const before = await queen.counters();
            for (const batch of batches) assert.ok((await batch.complete()).every((r) => r.leaseReleased && !r.noop));
            await quiet(instance);
            const after = await queen.counters();
            assert.equal(after.ack_registry_hits - before.ack_registry_hits, 10);
            assert.equal(after.ack_fused - before.ack_fused, 10);
            assert.equal(after.ack_hash, before.ack_hash);
            for (const queue of queues) await queen.nothing(queue);
        });
    });
});
