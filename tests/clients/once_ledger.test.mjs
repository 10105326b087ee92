// Jobs add to a balance through PgBouncer, while their workers are killed and frozen. Only the sum that a receipt guards is exact.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { start } from '../e2e/ctl/program.mjs';
import { jobRoutes } from '../lib/jobs.mjs';
import { startPgRelay } from '../lib/pg_relay.mjs';
import { databaseUrl, startPgBouncer } from '../lib/postgres.mjs';
import { sleep, until, useQueen } from '../lib/queen.mjs';
import { random } from '../lib/random.mjs';
import { sized } from '../lib/soak.mjs';
import { nodeProject, pythonProject } from './installed.mjs';
import { pythonWith } from './venv.mjs';

const JOBS = sized(60, 2000), FAULTS = sized(6, 24);
const SIGNALS = ['SIGKILL', 'SIGSTOP'], POINTS = ['begun', 'receipt', 'committed'];
const c = useQueen({ workers: 1, defaultPause: true });
let relay, pooler;

/* Resolves to the sum of their amounts. */
async function addJobs(queue, faultFolder) {
    const { below } = random(1), span = Math.floor(JOBS / FAULTS);
    const items = Array.from({ length: JOBS }, (_, i) => ({ queue, transactionId: `${i}`, payload: { amount: 1 + below(1e6) } }));
    for (let i = 0; i < FAULTS; i++) {
        const item = items[i * span + below(span)];
        item.payload.signal = SIGNALS[i % SIGNALS.length];
        fs.writeFileSync(`${faultFolder}/${queue}-${item.transactionId}-${POINTS[i % POINTS.length]}`, '');
    }
    await c.queen.post('/api/v1/definitions/create', { queues: { [queue]: { options: { maxDeliveries: 0 } } } });
    assert.equal((await c.queen.pushItems(items)).status, 201);
    return items.reduce((sum, { payload }) => sum + payload.amount, 0);
}

/* A frozen worker goes on once it has lost its job's lease. */
async function thaw(worker, jobs) {
    const [, id, attempt] = /SIGSTOP \w+ (\d+) (\d+)\n$/.exec(worker.out) ?? [];
    const job = id && (await jobs.get(id)).json;
    if (!job || job.state !== 'running' || job.attempts > Number(attempt)) worker.child.kill('SIGCONT');
}

async function checkLedger(t, queue, program, project, file) {
    const jobs = jobRoutes(c.queen, queue), faultFolder = fs.mkdtempSync(`${project}/faults-`), sum = await addJobs(queue, faultFolder);
    const env = { QUEEN_URL: c.instance.url, DATABASE_URL: databaseUrl([pooler], { database: 'queen' }), FAULTS: faultFolder };
    const startWorker = () => start(c, [`${project}/${file}`], { program, env });
    const workers = [startWorker(), startWorker()];
    const balance = async (column) => Number(await c.instance.psql(`select ${column} from balance where name = '${queue}'`));
    t.after(() => {
        for (const { child } of workers) child.kill('SIGKILL');
        fs.rmSync(project, { recursive: true });
    });

    await until(async () => {
        await sleep(250); // a supervisor's pace
        const { counts } = (await jobs.list({ limit: 0 })).json;
        for (const [i, worker] of workers.entries()) {
            assert.ok(worker.child.exitCode === null && counts.dead === 0, worker.err);
            if (worker.child.signalCode) workers[i] = startWorker();
            else await thaw(worker, jobs);
        }
        return counts.completed === JOBS;
    }, 'all jobs have completed', 600000);
    await until(async () => await c.instance.psql("select count(*) from pg_stat_activity where xact_start is not null and application_name = ''"
        + " and backend_type = 'client backend'") === '0', 'the thawed handlers have ended', 600000);

    t.diagnostic(`added ${sum}, with once ${await balance('guarded')}, without ${await balance('unguarded')}`);
    assert.deepEqual(fs.readdirSync(faultFolder), []);
    assert.equal(await balance('guarded'), sum);
    assert.ok(await balance('unguarded') > sum);
}

describe('a balance is exact under kills and freezes', { concurrency: true }, () => {
    before(async () => {
        await c.instance.psql("create table balance as select unnest(array['node', 'python']) as name, 0::bigint as guarded, 0::bigint as unguarded");
        relay = await startPgRelay(`${c.instance.runDir}/postgres/.s.PGSQL.5432`);
        pooler = await startPgBouncer(relay, 'transaction', { server_tls_sslmode: 'disable', default_pool_size: 16 });
    });
    after(async () => {
        await pooler?.remove();
        await relay?.close();
    });

    it('in Node', async (t) => checkLedger(t, 'node', process.execPath, await nodeProject('tests/clients/ledger/worker.mjs'), 'worker.mjs'));
    it('in Python', async (t) => checkLedger(t, 'python', await pythonWith('flask'), await pythonProject('tests/clients/ledger/worker.py'), 'worker.py'));
});
