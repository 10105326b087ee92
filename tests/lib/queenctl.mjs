// The build's queenctl, run against a database without an instance.
import { execFile } from 'node:child_process';
import path from 'node:path';
import { checkout } from './instance.mjs';

const program = path.resolve(checkout, process.env.QUEEN_BUILD_DIR ?? 'build', 'bin', 'queenctl');

/* Resolves to the exit code and everything it printed. */
export function queenctl(databaseUrl, args, env = {}) {
    return new Promise((resolve) => {
        execFile(program, args, { env: { QUEEN_DATABASE_URL: databaseUrl, ...env } }, (error, stdout, stderr) => {
            resolve({ code: error ? error.code : 0, output: stdout + stderr });
        });
    });
}
