// deploy/supervise.sh alone, with a program that sets no signal handler, as PostgreSQL and nginx in their first moments.
import { spawn } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { it } from 'node:test';
import { checkout, signal } from '../lib/instance.mjs';
import { until } from '../lib/wait.mjs';

for (const stop of ['INT', 'QUIT']) {
    it(`a program that is still starting does not miss its SIG${stop}`, async (t) => {
        const run = fs.mkdtempSync(path.join(os.tmpdir(), 'queen-supervise-'));
        fs.mkdirSync(path.join(run, 'pid'));
        const supervisor = spawn(path.join(checkout, 'deploy/supervise.sh'), [run, 'slow', stop, 'sh', '-c', 'touch started; exec sleep 600'],
            { cwd: run, stdio: 'ignore', detached: true });
        t.after(() => {
            signal([-supervisor.pid], 'SIGKILL');
            fs.rmSync(run, { recursive: true });
        });
        await until(() => fs.existsSync(path.join(run, 'started')), 'the program runs');
        supervisor.kill('SIGTERM');
        await until(() => supervisor.exitCode !== null, 'the supervisor has stopped it');
    });
}
