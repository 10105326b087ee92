// node tests/e2e/lib/run_files.mjs FILE...: runs test files in QUEEN_TEST_LANES (3) parallel lanes,
// since they mostly wait. The files of a lane run in turn and share that lane's instance.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { startInstance } from './instance.mjs';

const waiting = process.argv.slice(2);
const running = new Set();
const failed = [];
let passed = 0;

for (const signal of ['SIGINT', 'SIGTERM']) {
    process.on(signal, () => {
        failed.push(...waiting.splice(0));
        for (const child of running) child.kill(signal);
    });
}

async function runFile(file, instance) {
    const started = Date.now();
    const child = spawn(process.execPath, ['--test', '--test-reporter=spec', file], {
        stdio: ['ignore', 'pipe', 'pipe'],
        env: { ...process.env, QUEEN_TEST_URL: instance.url, QUEEN_TEST_RUN_DIR: instance.runDir },
    });
    const output = [];
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (part) => output.push(part));
    running.add(child);
    const [code] = await once(child, 'close');
    running.delete(child);
    if (code === 0) passed++;
    else failed.push(file);
    console.log(`== ${file}: ${code === 0 ? 'passed' : 'FAILED'} after ${Math.round((Date.now() - started) / 1000)} s\n${Buffer.concat(output)}`);
}

async function runLane() {
    const instance = await startInstance();
    try {
        while (waiting.length > 0) await runFile(waiting.shift(), instance);
    } finally {
        await instance.stop();
    }
}

const lanes = Math.min(waiting.length, Number(process.env.QUEEN_TEST_LANES ?? 3));
for (const lane of await Promise.allSettled(Array.from({ length: lanes }, runLane))) {
    if (lane.status === 'rejected') failed.push(`a lane's instance: ${lane.reason.message}`);
}
for (const file of failed) console.log(`FAILED: ${file}`);
console.log(`files: ${passed} passed, ${failed.length} failed`);
process.exitCode = failed.length === 0 && passed > 0 ? 0 : 1;
