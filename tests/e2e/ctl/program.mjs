// Runs the build's queenctl, or a shell that finds it, against a test's instance.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';
import { checkout } from '../../lib/instance.mjs';
import { expireLeases } from '../../lib/internals/cursors.mjs';

export const PATH = `${path.resolve(checkout, process.env.QUEEN_BUILD_DIR ?? 'build', 'bin')}:${process.env.PATH}`;

/* Starts a program. `out` and `err` grow while it runs; `ended` resolves to the same object with `code`. */
export function start(c, args, { program = 'queenctl', env = {} } = {}) {
    const child = spawn(program, args, { env: { PATH, QUEENCTL_URL: c.instance.url, ...env } });
    const running = { child, out: '', err: '' };
    child.stdout.setEncoding('utf8').on('data', (text) => { running.out += text; });
    child.stderr.setEncoding('utf8').on('data', (text) => { running.err += text; });
    child.stdin.on('error', (error) => assert.equal(error.code, 'EPIPE'));
    running.ended = once(child, 'close').then(([code]) => Object.assign(running, { code }));
    return running;
}

/* Runs it to its end and checks the exit code. A success must not warn, unless `warns` is set. */
export async function finish(c, args, { input = '', code = 0, warns = false, ...options } = {}) {
    const running = start(c, args, options);
    running.child.stdin.end(input);
    assert.equal((await running.ended).code, code, `${args.join(' ')}\n${running.out}${running.err}`);
    if (code === 0 && !warns) assert.doesNotMatch(running.err, /warning/);
    return running;
}

export const jsonLines = (text) => text.split('\n').slice(0, -1).map((line) => JSON.parse(line));

/* The consumer of a batch dies, and its lease runs out. */
export const crash = (c, batch) => expireLeases(c.instance, batch);
