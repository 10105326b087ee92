// Waiting until the broker has done all that it can do now.
import fs from 'node:fs';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { sleep } from './wait.mjs';

/* A worker holds a request back for at most this long to share a commit (PACER_OVERLAP_MS). */
const GATHER_MS = 25;
const LOOK_MS = 3;
const PATIENCE_MS = 60000;

const unsent = new Set();

/* quiet() waits until this request of node:http has left the process. */
export function trackRequest(request) {
    unsent.add(request);
    for (const event of ['finish', 'close']) request.once(event, () => unsent.delete(request));
}

/* Gives `otherwise` if the process or thread has ended meanwhile. */
function unlessGone(action, otherwise) {
    try {
        return action();
    } catch (error) {
        if (error.code === 'ENOENT' || error.code === 'ESRCH') return otherwise;
        throw error;
    }
}

const threadsOf = (pid) => unlessGone(() => fs.readdirSync(`/proc/${pid}/task`).map((tid) => `/proc/${pid}/task/${tid}`), []);

/* The files stay open, because a look must be over before the next timer of any process fires. */
const open = (threads, name) => threads.flatMap((thread) => unlessGone(() => fs.openSync(`${thread}/${name}`), []));
const buffer = Buffer.alloc(64);
const read = (file) => unlessGone(() => buffer.toString('latin1', 0, fs.readSync(file, buffer, 0, buffer.length, 0)), '');

/* A frozen thread cannot run. */
const canRun = (state) => /\) [RD] /.test(read(state));

/* Whatever is sent to a thread wakes it at once. So if none could run and none did, nothing is on its way. */
async function asleep(states, runs, deadline) {
    for (let busy; ; await sleep(LOOK_MS)) {
        if (Date.now() > deadline) throw new Error(`the broker was not quiet within ${PATIENCE_MS} ms; ${unsent.size} requests are not sent`);
        if (unsent.size > 0 || (busy && canRun(busy))) continue;
        const before = runs.map(read).join();
        await nextTurn(); // in which a relay of this process passes on what it has received
        busy = states.find(canRun);
        if (!busy && before === runs.map(read).join()) return;
    }
}

/* Resolves when each request that a Queen has begun is answered, parked, or waits for a lock or a timer, and what follows from it is done.
 * The keeper's next round may still be due. servers: the instances, and a server of startPostgres() if they use one. */
export async function quiet(...servers) {
    const deadline = Date.now() + PATIENCE_MS, list = () => servers.flatMap((server) => server.processes()).flatMap(threadsOf);
    for (let known = [], threads = list(); threads.some((thread) => !known.includes(thread)); [known, threads] = [threads, list()]) {
        const states = open(threads, 'stat'), runs = open(threads, 'schedstat');
        try {
            if (runs.length === 0) throw new Error('quiet() needs /proc/PID/schedstat');
            await asleep(states, runs, deadline);
            await sleep(GATHER_MS);
            await asleep(states, runs, deadline);
        } finally {
            for (const file of [...states, ...runs]) fs.closeSync(file);
        }
    }
    await nextTurn(); // which reads the answers
}
