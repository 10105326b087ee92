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

/* How often each thread has left the CPU, or null if one of them can run or has just ended. A frozen one cannot run. */
function switchesOf(pids) {
    try {
        const threads = pids.flatMap((pid) => fs.readdirSync(`/proc/${pid}/task`).map((tid) => fs.readFileSync(`/proc/${pid}/task/${tid}/status`, 'latin1')));
        return threads.some((status) => /^State:\s[RD]/m.test(status)) ? null : threads.map((status) => status.match(/ctxt_switches.*/g)).join();
    } catch (error) {
        if (error.code === 'ENOENT' || error.code === 'ESRCH') return null;
        throw error;
    }
}

/* Whatever is sent to a process wakes it at once. So if none ran between two looks, nothing is on its way. */
function isAsleep(servers) {
    const look = () => switchesOf(servers.flatMap((server) => server.processes()));
    const first = unsent.size === 0 ? look() : null;
    return first !== null && first === look();
}

async function asleep(servers) {
    const deadline = Date.now() + PATIENCE_MS;
    while (!isAsleep(servers)) {
        if (Date.now() > deadline) throw new Error(`the broker was not quiet within ${PATIENCE_MS} ms; ${unsent.size} requests are not sent`);
        await sleep(LOOK_MS);
    }
}

/* Resolves when each request that a Queen has begun is answered, parked, or waits for a lock or a timer, and what follows from it is done.
 * The keeper's next round may still be due. servers: the instances, and a server of startPostgres() if they use one. */
export async function quiet(...servers) {
    await asleep(servers);
    await sleep(GATHER_MS);
    await asleep(servers);
    await nextTurn(); // which reads the answers
}
