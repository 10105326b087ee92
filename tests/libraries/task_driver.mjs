// A worker of tasks. Its argument has the options of each task by name, and those of the worker.
import { once } from 'node:events';
import fs from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { Jobs } from 'queen-jobs';

async function handle(payload, job) {
    console.log(`start ${job.id} ${job.attempt}`);
    if (payload === 'fail') throw new RangeError('no user');
    if (payload === 'postpone' && job.attempt === 1) job.postpone(0);
    if (payload === 'hold') while (!fs.existsSync(job.id) && !job.signal.aborted) await sleep(50);
    if (payload === 'hang') while (!fs.existsSync(job.id)) await sleep(50);
    if (typeof payload === 'number' && payload > 0) await sleep(payload);
}

function onError(error, job) {
    console.log(`error ${job.id} ${job.attempt} ${error.name === 'TimeoutError' ? 'timeout' : error.message}`);
    if (job.attempt === 1) throw new Error('the tracker is down');
    return new Promise(() => {});
}

const logger = process.env.PINO ? (await import('pino')).default() : {
    warn: (_fields, text) => console.log(`logged ${text}`),
};
const [tasks, options] = JSON.parse(process.argv[2]), jobs = new Jobs();
const worker = jobs.work(Object.entries(tasks).map((task) => jobs.define(...task).handle(handle)), { ...options, onError, logger });
process.on('SIGUSR2', () => console.log(`healthy ${worker.healthy()}`));
await once(process, 'SIGTERM');
await worker.stop();
