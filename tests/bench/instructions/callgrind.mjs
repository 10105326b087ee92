// Command lines that run a program under callgrind, and the profiles of its running processes.
import fs from 'node:fs';
import path from 'node:path';
import { run } from '../../lib/instance.mjs';

/** @typedef {{instructions: number, text: string}} Profile the text is what callgrind_annotate reads */

const OPTIONS = [
  '--tool=callgrind',
  '--quiet',
  '--instr-atstart=no',
  '--trace-children=yes', // without it, vgdb cannot reach a forked process
  '--compress-strings=no', // this and the next let profiles be joined
  '--compress-pos=no',
];
/** Their cost depends on the state in which earlier requests have left the heap. */
const ALLOCATOR = ['_int_malloc', '_int_free'];
const ANSWER_MS = 60_000;

/** @param {string[]} texts of profiles @returns {Profile} */
export function joinProfiles(texts) {
  const parts = texts.map((text) => {
    const [, body, total] = /^summary: \d+\n([^]*)^totals: (\d+)$/m.exec(text) ?? [];
    if (!total) throw new Error(`a profile of callgrind is incomplete: ${text.slice(0, 500)}`);
    return { body, total: Number(total) };
  });
  const instructions = parts.reduce((sum, { total }) => sum + total, 0);
  const head = `# callgrind format\nversion: 1\npositions: line\nevents: Ir\nsummary: ${instructions}\n`;
  return { instructions, text: `${head}${parts.map(({ body }) => body).join('')}totals: ${instructions}\n` };
}

export class Callgrind {
  #directory;
  /** The number of each process's next dump. @type {Map<number, number>} */
  #next = new Map();

  /** @param {string} directory of the user who runs the programs */
  constructor(directory) {
    this.#directory = directory;
  }

  get #pipes() {
    return `--vgdb-prefix=${this.#directory}/callgrind-pipe`;
  }

  /** The words before a program's own command line. Its processes do not count until they are told to.
   * @param {string[]} leftOut functions that are not counted */
  command(leftOut) {
    const toggles = [...ALLOCATOR, ...leftOut].map((name) => `--toggle-collect=${name}`);
    return ['valgrind', ...OPTIONS, ...toggles, '--collect-atstart=yes', this.#pipes, `--callgrind-out-file=${this.#directory}/callgrind.%p`];
  }

  /** @param {number} pid @param {string[]} words */
  #tell(pid, ...words) {
    const { uid, gid } = fs.statSync(this.#directory); // valgrind answers only its own user
    return run('vgdb', [this.#pipes, `--pid=${pid}`, '--max-invoke-ms=1', ...words], { uid, gid, cwd: '/', timeout: ANSWER_MS });
  }

  /** @param {number} pid */
  startCounting(pid) {
    return this.#tell(pid, 'instrumentation', 'on');
  }

  /** Makes the process write down what it has run since its last dump. @param {number} pid */
  dump(pid) {
    return this.#tell(pid, 'dump');
  }

  /** Leaves a dump that is still being written for the next call. @param {number[]} pids @returns {Profile} of their dumps since the last call */
  takeProfile(pids) {
    const texts = [];
    for (const pid of pids) {
      for (let number = this.#next.get(pid) ?? 1; ; this.#next.set(pid, ++number)) {
        const file = path.join(this.#directory, `callgrind.${pid}.${number}`), text = fs.existsSync(file) ? fs.readFileSync(file, 'utf8') : '';
        if (!/\ntotals: \d+\n+$/.test(text)) break;
        texts.push(text);
      }
    }
    return joinProfiles(texts);
  }
}
