// An Express 5 application with background jobs: exports with progress, and a receipt for each order.
// Install queen-jobs, express and pg, and run `node express_app.mjs`. Orders need a DATABASE_URL; see ../recipes/sql-outbox.md.
// It has no login, so add yours before you publish it.
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import express from 'express';
import pg from 'pg';
import { Jobs, PermanentError } from 'queen-jobs';

const jobs = new Jobs();
/** @type {import('queen-jobs').Task<{ pages: number }>} */
const orderExports = jobs.define('exports', { concurrency: 4 });
/** @type {import('queen-jobs').Task<{ order: number }>} */
const receipts = jobs.define('receipts', { timeoutSeconds: 30 });

const database = new pg.Pool({ connectionString: process.env.DATABASE_URL });
database.on('error', (error) => console.warn(`An idle database connection was lost: ${error}`));
const app = express().use(express.json());

/** @type {(payload: { pages: number }, job: import('queen-jobs').RunningJob) => Promise<{ link: string }>} */
async function exportOrders({ pages }, job) {
    if (!Number.isInteger(pages)) throw new PermanentError('pages must be a whole number');
    for (let page = 0; page < pages; page++) {
        await job.progress(Math.floor(100 * page / pages));
        await sleep(100, undefined, { signal: job.signal }); // Your work.
    }
    return { link: `/downloads/${encodeURIComponent(job.id)}.csv` };
}

/** @type {(payload: { order: number }) => void} */
function sendReceipt({ order }) {
    console.log(`Sent the receipt for order ${order}`); // Your work.
}

const worker = jobs.work([receipts.handle(sendReceipt), orderExports.handle(exportOrders)]);

app.post('/exports', async (request, response) => {
    const id = await orderExports.add({ pages: request.body?.pages }, { id: request.get('Idempotency-Key') });
    response.status(202).json({ id });
});

app.get('/exports/:id', async (request, response) => {
    const job = await ('wait' in request.query ? orderExports.wait(request.params.id) : orderExports.get(request.params.id));
    if (job) response.json({ state: job.state, progress: job.progress ?? null, result: job.result ?? null });
    else response.sendStatus(404);
});

app.delete('/exports/:id', async (request, response) => {
    response.json({ cancelled: await orderExports.cancel(request.params.id) });
});

// The order and its job are committed together, or not at all.
app.post('/orders', async (request, response) => {
    const client = await database.connect();
    try {
        await client.query('begin');
        const { rows: [{ id }] } = await client.query('insert into orders (total) values ($1) returning id', [request.body?.total]);
        await receipts.add({ order: id }, { id: `receipt-${id}`, tx: client });
        await client.query('commit');
        client.release();
        response.status(201).json({ id });
    } catch (error) {
        client.release(true); // Closes the connection, which rolls back.
        throw error;
    }
});

const server = app.listen(Number(process.env.PORT ?? 8080), '127.0.0.1', (error) => {
    if (error) throw error;
});

// Running jobs and requests finish first. The same signal again ends the process at once.
await Promise.race([once(process, 'SIGTERM'), once(process, 'SIGINT')]);
await Promise.all([worker.stop(), once(server.close(), 'close')]);
await database.end();
process.exit(); // Ends any handler that has outlasted its timeout or the grace time.
