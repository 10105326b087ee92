// The build's queenctl, run against a database without an instance.
import { execFile } from 'node:child_process';
import path from 'node:path';
import { checkout } from './instance.mjs';

const program = path.resolve(checkout, process.env.QUEEN_BUILD_DIR ?? 'build', 'bin', 'queenctl');

/* output() is what it has printed so far. `ended` resolves to the exit code and everything it printed. */
export function startQueenctl(databaseUrl, args, env = {}) {
    let child, output = '';
    const ended = new Promise((resolve) => {
        child = execFile(program, args, { env: { QUEEN_DATABASE_URL: databaseUrl, ...env } }, (error, stdout, stderr) => {
            resolve({ code: error ? error.code : 0, output: stdout + stderr });
        });
    });
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += text));
    return { child, ended, output: () => output };
}

export const queenctl = (databaseUrl, args, env) => startQueenctl(databaseUrl, args, env).ended;
