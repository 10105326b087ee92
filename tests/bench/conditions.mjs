// What decides whether a figure holds on another machine: the time of an fsync, and the CPU time that the hypervisor took.
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { FSYNC_DELAY_MS } from './disk/delay.mjs';

/** @typedef {{delayMs: number, fsyncMs: number, stolenPercent: number}} Conditions fsyncMs includes delayMs */

const PAGES = 51;
const PAGE = Buffer.alloc(8192, 1);

/** The median, where the systems keep their data. Like a commit, it overwrites a page of an existing file. */
function timeFsync() {
  const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'queen-fsync-')), file = fs.openSync(path.join(directory, 'probe'), 'w');
  fs.rmSync(directory, { recursive: true });
  const times = Array.from({ length: PAGES }, () => {
    fs.writeSync(file, PAGE, 0, PAGE.length, 0);
    const began = performance.now();
    fs.fdatasyncSync(file);
    return performance.now() - began;
  });
  fs.closeSync(file);
  return times.sort((a, b) => a - b)[PAGES >> 1];
}

function ticks() {
  const kinds = fs.readFileSync('/proc/stat', 'utf8').split(/\s+/, 9).slice(1).map(Number);
  return { all: kinds.reduce((a, b) => a + b), stolen: kinds[7] };
}

let start = ticks();
/** @type {number | undefined} */
let fsyncMs;

/** Call it before a part puts load on the machine. */
export function startConditions() {
  fsyncMs = timeFsync();
  start = ticks();
}

/** Since the part started. @returns {Conditions} */
export function conditions() {
  const now = ticks();
  fsyncMs ??= timeFsync();
  return { delayMs: FSYNC_DELAY_MS, fsyncMs, stolenPercent: 100 * (now.stolen - start.stolen) / Math.max(now.all - start.all, 1) };
}

/** @param {Conditions[]} runs @param {keyof Conditions} figure @param {number} digits */
const range = (runs, figure, digits) => [...new Set([Math.min, Math.max].map((end) => end(...runs.map((run) => run[figure])).toFixed(digits)))].join('–');

/** @param {Conditions[]} runs @returns {string} */
export function describeConditions(runs) {
  const disks = [...new Set(runs.map(({ delayMs }) => delayMs))].map((delayMs) => runs.filter((run) => run.delayMs === delayMs));
  return `fsync ${disks.map((disk) => range(disk, 'fsyncMs', 2)).join(' and ')} ms, ${range(runs, 'stolenPercent', 1)}% stolen`;
}
