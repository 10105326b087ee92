// Decides whether another test may start. Tests mostly wait, so more of them run than there are cores,
// but only while the CPU has time to spare: on an overloaded machine their timeouts would fail them.
import fs from 'node:fs';
import os from 'node:os';

export const CORES = os.availableParallelism();
const MOST_PER_CORE = 4;
const SPARE_CORES = 0.25;
/** Long enough for a test to show what its start costs. */
export const SAMPLE_MS = 700;

/** @returns {{spare: number, total: number}} clock ticks of an average core */
function readTicks() {
    const lines = fs.readFileSync('/proc/stat', 'utf8').split('\n').filter((line) => line.startsWith('cpu'));
    const ticks = lines[0].split(/ +/).slice(1, 9).map(Number);
    const [, nice, , idle, ioWait] = ticks;
    // Builds and linters give way to tests, so their time is spare. In a pool that is itself niced, they cannot be told apart.
    const spare = idle + ioWait + (os.getPriority() > 0 ? 0 : nice);
    const cores = lines.length - 1;
    return { spare: spare / cores, total: ticks.reduce((sum, each) => sum + each) / cores };
}

export class Capacity {
    #fixed = Number(process.env.QUEEN_TEST_JOBS ?? process.env.QUEEN_TEST_LANES);
    #ticks = readTicks();
    #since = performance.now();

    /**
     * A sample of the CPU admits one test at most.
     * @param {number} running the number of tests
     * @returns {boolean}
     */
    admits(running) {
        if (this.#fixed > 0) return running < this.#fixed;
        if (running >= CORES && performance.now() - this.#since < SAMPLE_MS) return false;
        const [before, now] = [this.#ticks, readTicks()];
        this.#ticks = now;
        this.#since = performance.now();
        const spareCores = CORES * (now.spare - before.spare) / (now.total - before.total);
        return running < CORES || (running < MOST_PER_CORE * CORES && spareCores >= SPARE_CORES);
    }
}
