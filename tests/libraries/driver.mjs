// Exposes queen-jobs to the tests. With arguments it is a worker; without, it makes one call for each line of its input.
import { AsyncLocalStorage } from 'node:async_hooks';
import { once } from 'node:events';
import fs from 'node:fs';
import { exit } from 'node:process';
import readline from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { FakeJobs, Jobs, PermanentError } from 'queen-jobs';

const raise = (error) => { throw error; };
const never = () => new Promise(() => {});
const circular = { message: 'no user' };
circular.self = circular;
const tenants = new AsyncLocalStorage();

const BEHAVIOURS = {
    fail: () => raise(new Error('no user')),
    permanent: () => raise(new PermanentError('no user')),
    postponeThenFail: (job) => (job.attempt === 1 ? job.postpone(0) : raise(new Error('no user'))),
    caughtPostpone: (job) => (async () => job.postpone(3600))().catch(() => {}),
    hang: never,
    async hold(job) {
        while (!fs.existsSync(job.id) && !job.signal.aborted) await sleep(50);
        console.log(`${job.signal.aborted ? 'stopped' : 'released'} ${job.id}`);
    },
    async deaf(job) {
        while (!fs.existsSync(job.id)) await sleep(50);
        console.log(`released ${job.id}`);
    },
    // The timer does not keep the process alive, so the worker must.
    cleanUp: (job) => once(job.signal, 'abort').then(() => sleep(200, `cleaned ${job.id}`, { ref: false })).then(console.log),
    crash: () => process.kill(process.pid, 'SIGKILL'),
    block: () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 700),
    tenant(job) {
        const found = tenants.getStore();
        tenants.enterWith(job.id);
        return found;
    },
    unawaitedProgress: (job) => void job.progress(100),
    progress: (job) => job.progress(50),
    async endlessProgress(job) {
        for (;;) await sleep(50, await job.progress(50));
    },
    circularResult: () => circular,
    deepResult: () => JSON.parse('['.repeat(600) + ']'.repeat(600)),
    largeResult: () => 'x'.repeat(70000),
    oddResult: () => '\0\ud800',
    oddText: () => raise(new Error(`no user \0\ud800${'x'.repeat(100000)}`)),
    * generator() {},
    circular: () => raise(circular),
    aggregate: () => raise(new AggregateError([new Error('no user')])),
    foreignStack: () => raise(Object.assign(new Error('no user'), { stack: new Error().stack })),
    inTimer: () => never(setTimeout(BEHAVIOURS.fail)),
    inMicrotask: () => never(queueMicrotask(BEHAVIOURS.fail)),
    exit: () => process.exit(),
    caughtExit: () => (async () => process.exit(1))().catch(() => {}),
    importedExit: () => exit(3),
    exitInTimer: () => never(setTimeout(process.exit)),
    inPromise: () => never(Promise.reject(new Error('no user'))),
    inStream: () => never(fs.createReadStream('no user')),
    afterEnd: () => void setTimeout(BEHAVIOURS.fail),
    nothing: () => raise(undefined),
    unreadable: () => raise(new Proxy({}, { getPrototypeOf: BEHAVIOURS.fail })),
    inListener: (job) => never(job.signal.addEventListener('abort', BEHAVIOURS.fail)),
};

function handle(payload, job) {
    console.log(`start ${job.id} ${job.attempt} ${job.lastAttempt}`);
    return payload in BEHAVIOURS ? BEHAVIOURS[payload](job) : { payload, queue: job.queue };
}
const handlersOf = (queues) => Object.fromEntries(queues.map((queue) => [queue, handle]));

function reportHealth(worker, last) {
    const healthy = worker.healthy();
    if (healthy !== last) console.log(`healthy ${healthy}`);
    setTimeout(reportHealth, 20, worker, healthy).unref();
}

if (process.argv[2]) {
    const [queues, options] = JSON.parse(process.argv[2]);
    const { TOKEN_FILE, HEALTH } = process.env, token = TOKEN_FILE && (() => fs.promises.readFile(TOKEN_FILE, 'utf8'));
    const worker = new Jobs({ token }).work(handlersOf(queues), options);
    if (process.env.SECOND_QUEUE) new Jobs().work(handlersOf([process.env.SECOND_QUEUE]));
    if (HEALTH) reportHealth(worker);
    process.on('SIGUSR2', () => raise(new Error('outside any job')));
    if (process.env.CRASH_STATUS) process.on('uncaughtException', () => process.exit(Number(process.env.CRASH_STATUS)));
    await once(process, 'SIGTERM');
    await worker.stop();
} else {
    const jobs = process.env.FAKE ? new FakeJobs() : new Jobs({ group: process.env.GROUP });
    jobs.commit = async (...args) => {
        const client = new (await import('pg')).default.Client(process.env.DATABASE_URL);
        await client.connect();
        return jobs.addInTransaction(client, ...args).finally(() => client.end());
    };
    for await (const line of readline.createInterface(process.stdin)) {
        const [method, args, options] = JSON.parse(line, (key, value) => (key === 'runAt' ? new Date(value) : value === 'NaN' ? NaN : value));
        try {
            const value = await jobs[method](...(['run', 'work'].includes(method) ? [handlersOf(args)] : args), options ?? undefined);
            console.log(JSON.stringify({ value }));
        } catch (error) {
            console.log(JSON.stringify({ error: error.message }));
        }
    }
}
