// Decides whether another test may start. Tests mostly wait, so more of them run than there are cores,
// but only while the CPU has time to spare: on an overloaded machine their timeouts would fail them.
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import { checkout } from '../lib/instance.mjs';

// queenctl also sees a container's CPU quota.
const resources = spawnSync(`${checkout}/build/bin/queenctl`, ['resources'], { encoding: 'utf8', env: {} }).stdout;
export const CORES = Number(/^cores (\d+)/m.exec(resources)?.[1] ?? os.availableParallelism());
const MOST_FOR_MEMORY = 16;
// With a part of the machine only, its idle time says little about that part.
const HAS_PART = CORES < os.cpus().length;
const MOST = Math.min((HAS_PART ? 2 : 3) * CORES, MOST_FOR_MEMORY);
export const LEAST = Math.min(CORES + (HAS_PART ? 1 : 2), MOST);
const SPARE_CORES = 0.25;
/** Long enough for a test to show what its start costs. */
export const SAMPLE_MS = 700;

/** @returns {{spare: number, total: number}} clock ticks of an average core */
function readTicks() {
    const lines = fs.readFileSync('/proc/stat', 'utf8').split('\n').filter((line) => line.startsWith('cpu'));
    const ticks = lines[0].split(/ +/).slice(1, 9).map(Number);
    const [, nice, , idle, ioWait] = ticks;
    // Linters give way to tests, so their time is spare. In a pool that is itself niced, they cannot be told apart.
    const spare = idle + ioWait + (os.getPriority() > 0 ? 0 : nice);
    const cores = lines.length - 1;
    return { spare: spare / cores, total: ticks.reduce((sum, each) => sum + each) / cores };
}

export class Capacity {
    #fixed = Number(process.env.QUEEN_TEST_JOBS);
    #ticks = readTicks();
    #since = performance.now();

    /**
     * A sample of the CPU admits one test at most.
     * @param {number} running the number of tests
     * @returns {boolean}
     */
    admits(running) {
        if (this.#fixed > 0) return running < this.#fixed;
        if (running >= LEAST && performance.now() - this.#since < SAMPLE_MS) return false;
        const [before, now] = [this.#ticks, readTicks()];
        this.#ticks = now;
        this.#since = performance.now();
        const spareCores = CORES * (now.spare - before.spare) / (now.total - before.total);
        return running < LEAST || (running < MOST && spareCores >= SPARE_CORES);
    }
}
