// What processes use of the machine.
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';

const TICKS = Number(execFileSync('getconf', ['CLK_TCK'], { encoding: 'utf8' }));

function mib(pid) {
    try {
        return Number(/^Pss:\s+(\d+)/m.exec(fs.readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8'))[1]) / 1024;
    } catch {
        return 0; // ended meanwhile
    }
}

/* Processor seconds of a process that lives, in nanoseconds where the kernel tells: a tick is charged whole to
 * whoever runs when it comes, which says little of processes that wake for microseconds. Only the ticks include
 * threads that have ended. */
function used(pid, ticks) {
    try {
        const living = fs.readdirSync(`/proc/${pid}/task`).reduce((sum, id) => sum + Number(fs.readFileSync(`/proc/${pid}/task/${id}/schedstat`, 'utf8').split(' ')[0]), 0) / 1e9;
        return Math.max(living, ticks / TICKS);
    } catch {
        return ticks / TICKS;
    }
}

/* The processes and all below them: {cpu: seconds, with those of children that have ended, mib: memory, each page
 * counted once}. */
export function usage(pids) {
    const all = new Map(); // pid -> {parent, ticks, childTicks}
    for (const name of fs.readdirSync('/proc').filter((n) => /^\d+$/.test(n))) {
        try {
            const stat = fs.readFileSync(`/proc/${name}/stat`, 'utf8');
            const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ').map(Number);
            all.set(Number(name), { parent: fields[1], ticks: fields[11] + fields[12], childTicks: fields[13] + fields[14] });
        } catch {
            // ended meanwhile
        }
    }
    const isBelow = (pid) => pids.includes(pid) || (all.has(pid) && isBelow(all.get(pid).parent));
    const sum = { cpu: 0, mib: 0 };
    for (const [pid, { ticks, childTicks }] of all) {
        if (!isBelow(pid)) continue;
        sum.cpu += used(pid, ticks) + childTicks / TICKS;
        sum.mib += mib(pid);
    }
    return sum;
}
