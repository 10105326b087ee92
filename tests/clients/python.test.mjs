// Runs the scenarios of python/ through the published queen-mq, each version against its own instance with tokens on.
// SCENARIOS='test_locks test_kv.KeyValue' runs only these.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';
import { describe, it } from 'node:test';
import { checkout, signal, startInstance } from '../lib/instance.mjs';
import { SECRET, sign } from '../lib/tokens.mjs';
import { pythonWith } from './venv.mjs';

/* httpx parses a file of certificates for each client, which takes 0.1 s. It reads a directory only for TLS. */
const LAZY_CERTIFICATES = { SSL_CERT_FILE: undefined, SSL_CERT_DIR: '/etc/ssl/certs' };

async function tokensByRole() {
    const roles = ['admin', 'read-write', 'read-only', 'write-only'];
    return Object.fromEntries(await Promise.all(roles.map(async (role) => [role, await sign({ sub: `python-${role}`, role })])));
}

async function runScenarios(python, instance, abort) {
    const chosen = process.env.SCENARIOS?.split(' ') ?? [];
    const child = spawn(python, [path.join(checkout, 'tests/clients/python/run.py'), ...chosen], {
        env: { ...process.env, ...LAZY_CERTIFICATES, NO_PROXY: '127.0.0.1', QUEEN_TEST_URL: instance.url, QUEEN_TEST_TOKENS: JSON.stringify(await tokensByRole()) },
        stdio: ['ignore', 'ignore', 'pipe', 'pipe'],
        signal: abort,
        killSignal: 'SIGKILL',
    });
    // A byte on descriptor 3 asks for a worker kill. The answer is the number of workers killed.
    child.stdio[3].on('data', () => {
        const workers = instance.pids().worker;
        signal(workers, 'SIGKILL');
        child.stdio[3].write(String(workers.length));
    });
    let report = '';
    child.stderr.setEncoding('utf8').on('data', (text) => (report += text));
    const [status] = await once(child, 'close');
    return { status, report };
}

describe('queen-mq for Python', { concurrency: 2 }, () => {
    for (const requirements of ['queen-2', 'queen-1']) {
        it(`${requirements}: every scenario passes`, { timeout: 900_000 }, async (t) => {
            const python = await pythonWith(requirements);
            const instance = await startInstance({ env: { JWT_ENABLED: 'true', JWT_SECRET: SECRET } });
            t.after(() => instance.stop());
            const { status, report } = await runScenarios(python, instance, t.signal);
            assert.equal(status, 0, report);
            assert.match(report, /^Ran [1-9]\d* tests? in /m);
            t.diagnostic(report.trim().split('\n').slice(-3).join(' '));
        });
    }
});
