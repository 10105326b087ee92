// Runs test files in QUEEN_TEST_LANES (3) parallel lanes, since they mostly wait.
// The files of a lane run in turn and share that lane's instance.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { makeEmptyCluster } from './empty_cluster.mjs';
import { startInstance } from './instance.mjs';

const running = new Set();
let interrupted = false;

for (const signal of ['SIGINT', 'SIGTERM']) {
    process.on(signal, () => {
        interrupted = true;
        for (const child of running) child.kill(signal);
    });
}

async function runFile(file, reporter, instance) {
    const started = Date.now();
    const child = spawn(process.execPath, ['--test', `--test-reporter=${reporter}`, file], {
        stdio: ['ignore', 'pipe', 'pipe'],
        env: { ...process.env, QUEEN_TEST_URL: instance.url, QUEEN_TEST_RUN_DIR: instance.runDir },
    });
    const output = [];
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (part) => output.push(part));
    running.add(child);
    const [code] = await once(child, 'close');
    running.delete(child);
    return { file, code, output: Buffer.concat(output).toString(), seconds: Math.round((Date.now() - started) / 1000) };
}

/* Calls finished({ file, code, output, seconds }) after each file. Resolves to the files and lanes that could not run. */
export async function runInLanes(files, reporter, finished) {
    const waiting = [...files];
    async function runLane() {
        const instance = await startInstance();
        try {
            while (waiting.length > 0 && !interrupted) finished(await runFile(waiting.shift(), reporter, instance));
        } finally {
            await instance.stop();
        }
    }
    const emptyCluster = await makeEmptyCluster();
    process.env.QUEEN_TEST_EMPTY_CLUSTER = emptyCluster;
    const length = interrupted ? 0 : Math.min(waiting.length, Number(process.env.QUEEN_TEST_LANES ?? 3));
    const lanes = await Promise.allSettled(Array.from({ length }, runLane));
    delete process.env.QUEEN_TEST_EMPTY_CLUSTER;
    fs.rmSync(emptyCluster, { recursive: true });
    return [...waiting, ...lanes.filter((lane) => lane.status === 'rejected').map((lane) => `a lane's instance: ${lane.reason.message}`)];
}
