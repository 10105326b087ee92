// Runs one job's command so that nothing it starts outlives it (contain.c).
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import path from 'node:path';
import { checkout } from '../lib/instance.mjs';

/**
 * @typedef {object} Outcome
 * @property {number | null} code the exit status
 * @property {string} output stdout and stderr
 * @property {boolean} hung whether it was ended at its time limit
 * @property {number} seconds
 * @property {number} cpuSeconds with those of the servers that it started
 */

/** A tenth of a test's share. With less, other work on the machine could keep a linter from ever ending. */
const NICE = 10;

export function buildContain() {
    execFileSync('make', ['-s', '-f', 'tests/pool/pool.mk'], { cwd: checkout, env: { ...process.env, MAKEFLAGS: '' }, stdio: 'inherit' });
}

/**
 * With autogroups, Linux divides the CPU among sessions first, and a nice value counts only within one.
 * @param {number | undefined} pid
 */
function lowerSessionPriority(pid) {
    try {
        fs.writeFileSync(`/proc/${pid}/autogroup`, String(NICE));
    } catch {
        // no autogroups, or an ordinary user changed one a moment ago
    }
}

/**
 * @param {string[]} command
 * @param {{env: NodeJS.ProcessEnv, lowPriority: boolean, limitSeconds: number, signal: AbortSignal}} options
 * @returns {Promise<Outcome>}
 */
export async function runCommand(command, { env, lowPriority, limitSeconds, signal }) {
    const started = performance.now();
    const child = spawn(path.join(checkout, 'build/contain'), [...(lowPriority ? ['nice', '-n', String(NICE)] : []), ...command],
        { cwd: checkout, env, detached: true, stdio: ['ignore', 'pipe', 'pipe', 'pipe'] });
    if (lowPriority) lowerSessionPriority(child.pid);
    let output = '', usage = '', hung = false;
    for (const stream of [child.stdout, child.stderr]) stream?.setEncoding('utf8').on('data', (text) => { output += text; });
    child.stdio[3]?.on('data', (text) => { usage += text; });
    const end = () => child.kill('SIGTERM');
    const limit = setTimeout(() => { hung = end(); }, limitSeconds * 1000);
    signal.addEventListener('abort', end);
    if (signal.aborted) end();
    try {
        const [code] = await once(child, 'close');
        return { code, output, hung, seconds: (performance.now() - started) / 1000, cpuSeconds: Number(usage) };
    } finally {
        clearTimeout(limit);
        signal.removeEventListener('abort', end);
    }
}
