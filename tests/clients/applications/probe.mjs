// Exposes queen-jobs to applications.test.mjs, beside handlers that fail in Express's own way.
import { once } from 'node:events';
import express from 'express';
import pg from 'pg';
import { Jobs, PermanentError } from 'queen-jobs';

const jobs = new Jobs();
const app = express();

app.post('/jobs/probe', jobs.handler(async (payload, job) => {
    if (payload === 'throw' && job.attempt === 1) throw new RangeError('no user <7>');
    if (payload === 'hang') {
        await once(job.signal, 'abort');
        console.log(`stopped ${job.id}`);
    }
    while (payload === 'loop') await job.progress(1).catch((error) => { console.log(`stopped ${job.id}`); throw error; });
    if (payload === 'large progress') await job.progress('x'.repeat(2000));
    if (payload === 'permanent') throw new PermanentError('no user');
    if (payload === 'postpone' && job.attempt === 1) job.postpone(0);
    if (payload === 'unawaited') return void job.progress(100);
    if (payload === 'circular') throw Object.assign(job, { job });
    if (payload === 'last') return [job.queue, job.lastAttempt];
    if (payload === 'odd result') return 1n;
    return { payload, id: job.id, attempt: job.attempt };
}));
app.use(express.json({ strict: false }));
app.post('/jobs/parsed', jobs.handler(() => {}));
app.post('/bare/throw', () => { throw new RangeError('no user <7>'); });
app.post('/bare/json', (_, response) => { response.status(400).json({ status: 400, message: 'no user <7>' }); });

app.post('/call', async ({ body: { method, args, options, end, client: settings } }, response) => {
    const client = end && new pg.Client(process.env.DATABASE_URL);
    try {
        await client?.connect();
        await client?.query('begin');
        const value = await (client ? jobs.addInTransaction(client, ...args, options) : new Jobs(settings)[method](...args, options));
        await client?.query(end);
        response.json({ value });
    } catch (error) {
        response.json({ error: error.message });
    } finally {
        await client?.end();
    }
});
app.listen(Number(process.env.PORT), '127.0.0.1');
