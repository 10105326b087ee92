// A worker of once_ledger.test.mjs. worker.py does the same.
import fs from 'node:fs';
import pg from 'pg';
import { Jobs } from 'queen-jobs';

const jobs = new Jobs(), pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });

/* The test has a file for each fault. The attempt that removes it gets the signal. */
function reach(point, job) {
    try {
        fs.unlinkSync(`${process.env.FAULTS}/${job.queue}-${job.id}-${point}`);
    } catch {
        return;
    }
    fs.writeSync(1, `${job.payload.signal} ${point} ${job.id} ${job.attempt}\n`);
    process.kill(process.pid, job.payload.signal);
}

async function credit({ amount }, job) {
    const tx = await pool.connect();
    try {
        await tx.query('begin');
        reach('begun', job);
        const first = await job.once(tx);
        reach('receipt', job);
        await tx.query('update balance set guarded = guarded + $1, unguarded = unguarded + $2 where name = $3', [first ? amount : 0, amount, job.queue]);
        await tx.query('commit');
    } catch (error) {
        await tx.query('rollback');
        throw error;
    } finally {
        tx.release();
    }
    reach('committed', job);
}

jobs.work([jobs.define('node', { maxDeliveries: 0 }).handle(credit)], { concurrency: 4, leaseSeconds: 3 });
