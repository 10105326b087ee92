// Compares copies of the Node package by the client's CPU time for an add, in microseconds.
// Usage: node tests/bench/libraries/add_cpu.mjs FOLDER...
// The copies take turns, each in a new process. A stub answers, so no broker is needed.
import { execFile } from 'node:child_process';
import path from 'node:path';
import { parseArgs, promisify } from 'node:util';
import { startStub } from '../../libraries/stub_broker.mjs';

const ROUNDS = 5;
const ADDS_BY_CALLERS = new Map([
    [1, 1500],
    [64, 19_200],
]);

/**
 * Half of the adds warm the process up.
 * @param {string} folder
 * @param {string} url
 * @param {number} callers
 */
async function measure(folder, url, callers) {
    const { Jobs } = await import(path.resolve(folder, 'index.mjs'));
    const jobs = new Jobs({ url });
    const adds = Number(ADDS_BY_CALLERS.get(callers));
    async function addShare() {
        for (let n = 0; n < adds / callers; n++) await jobs.add('mail', { n });
    }
    const addAll = () => Promise.all(Array.from({ length: callers }, addShare));

    await addAll();
    const before = process.cpuUsage();
    await addAll();
    const { user, system } = process.cpuUsage(before);
    console.log((user + system) / adds);
}

/** @param {string[]} folders */
async function compare(folders) {
    using cleanUps = new DisposableStack();
    const stub = await startStub({ after: (/** @type {() => void} */ end) => cleanUps.defer(end) });
    for (const callers of ADDS_BY_CALLERS.keys()) {
        const costs = folders.map(() => /** @type {number[]} */ ([]));
        for (let round = 0; round < ROUNDS; round++) {
            for (const [index, folder] of folders.entries()) {
                const args = [import.meta.filename, `--url=${stub.url}`, `--callers=${callers}`, folder];
                const { stdout } = await promisify(execFile)(process.execPath, args);
                costs[index].push(Number(stdout));
                stub.requests = [];
            }
        }
        for (const [index, folder] of folders.entries()) {
            const sorted = costs[index].toSorted((a, b) => a - b).map((cost) => cost.toFixed(1));
            const median = sorted[Math.floor(ROUNDS / 2)];
            console.log(`${callers} callers: ${median} (${sorted[0]} to ${sorted.at(-1)}) ${folder}`);
        }
    }
}

const { values, positionals } = parseArgs({
    options: { url: { type: 'string' }, callers: { type: 'string' } },
    allowPositionals: true,
});
if (values.url) await measure(positionals[0], values.url, Number(values.callers));
else await compare(positionals);
