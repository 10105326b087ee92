// A migrated, stopped cluster without data. startInstance copies it, which takes half the CPU time of a first start.
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { checkout, run } from './instance.mjs';

const CATALOGS = ['attrdef', 'attribute', 'class', 'constraint', 'depend', 'description', 'index', 'proc', 'trigger', 'type'].map((name) => `pg_${name}`);
const SETTINGS = [
    'fsync = off', // no test cuts the power, and one instance's writes would hold up the commits of all others
    'wal_init_zero = off',
    "autovacuum_naptime = '1h'", // new statistics make every session plan again; a test that needs them runs ANALYZE
    'shared_preload_libraries = plpgsql',
];

/* Resolves to a run directory that holds nothing else. The caller removes it. */
export async function makeEmptyCluster() {
    const runDir = fs.realpathSync(fs.mkdtempSync(path.join(os.tmpdir(), 'queen-empty-')));
    const cluster = (command) => run(`${checkout}/deploy/private-postgres.sh`, [command, runDir]);
    try {
        const QUEEN_DATABASE_URL = (await cluster('start')).trim();
        await run(path.resolve(checkout, process.env.QUEEN_BUILD_DIR || 'build', 'bin/queenctl'), ['migrate'], { env: { ...process.env, QUEEN_DATABASE_URL } });
        // Or every copy would do this work. Queen's own tables stay without statistics, as after a first start.
        await run('psql', ['-Xq', '-d', QUEEN_DATABASE_URL, '-c', `vacuum (freeze, analyze) ${CATALOGS}`]);
    } finally {
        await cluster('stop');
    }
    for (const name of ['bin', 'log', 'pid']) fs.rmSync(path.join(runDir, name), { recursive: true });
    fs.appendFileSync(path.join(runDir, 'postgres/data/postgresql.auto.conf'), SETTINGS.map((line) => `${line}\n`).join(''));
    return runDir;
}
