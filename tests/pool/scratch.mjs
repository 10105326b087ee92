// Where the jobs keep their files. Each instance copies, writes and deletes 1,500 of them, which takes less CPU time in memory.
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { CORES } from './capacity.mjs';

const MEMORY = '/dev/shm';
const BYTES_PER_CORE = 3 * 2 ** 30;

/** @returns {boolean} */
function memoryFits() {
    const mount = fs.readFileSync('/proc/mounts', 'utf8').split('\n').findLast((line) => line.includes(` ${MEMORY} `));
    if (!mount || mount.includes('noexec')) return false; // an instance runs its own copy of the programs
    const { bavail, bsize } = fs.statfsSync(MEMORY);
    return Math.min(bavail * bsize, os.freemem(), process.constrainedMemory() || Infinity) >= CORES * BYTES_PER_CORE;
}

/**
 * Points TMPDIR at a new directory in memory, unless TMPDIR is set, files are to be kept, or there is no room.
 * @returns {() => void} removes it, and restores TMPDIR
 */
export function useScratch() {
    if (process.env.TMPDIR || process.env.QUEEN_TEST_KEEP || !memoryFits()) return () => {};
    const directory = fs.mkdtempSync(path.join(MEMORY, 'qt'));
    fs.chmodSync(directory, 0o1777);
    process.env.TMPDIR = directory;
    return () => {
        delete process.env.TMPDIR;
        fs.rmSync(directory, { recursive: true });
    };
}
