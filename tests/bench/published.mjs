// The runs behind the performance page.
import { SLOW_DISK_MS } from './disk/delay.mjs';
import { brokers } from './peers/brokers.mjs';
import { ADDRESS_VARIABLES } from './queen_mq.mjs';

/** @typedef {{name: string, part: string, loads: string, delayMs: number}} Run loads is its QUEEN_BENCH_LOADS */

/** Fewer than of the other parts, because each starts its broker anew. */
const BROKER_RUNS = Number(process.env.QUEEN_BENCH_RUNS || 2);
export const BROKER_LOADS = '^(push|pop|ack) |^latency at 200$';

/** @param {string} part @returns {Run} */
const run = (part, loads = '', delayMs = 0, turn = 1) => ({ name: `${part}:${turn}${delayMs > 0 ? ':slow' : ''}`, part, loads, delayMs });

/** @param {string[]} parts @returns {Run[]} */
const onBothDisks = (parts, loads = '', turn = 1) => [0, SLOW_DISK_MS].flatMap((delayMs) => parts.map((part) => run(part, loads, delayMs, turn)));

/** By the names that QUEEN_BENCH_SECTIONS takes. A part that runs once alternates its systems itself. @type {Record<string, Run[]>} */
export const SECTIONS = {
  'queen-mq': onBothDisks(['queen-mq']),
  brokers: Array.from({ length: BROKER_RUNS }, (_, i) => onBothDisks(['queen', ...brokers.map(({ peer }) => peer)], BROKER_LOADS, i + 1)).flat(),
  jobs: [...['^Node, add', '^Node, .*slots', '^Python, add', '^Python, .*slots'].map((loads, i) => run('libraries', loads, 0, i + 1)),
    run('libraries', '^Node, empty.*graphile', SLOW_DISK_MS)],
  sqs: [run('sqs', 'rates')],
};

/** Those of a plain make bench. Without an address of Queen MQ, its table stays. @param {NodeJS.ProcessEnv} env */
export const defaultSections = (env) => Object.keys(SECTIONS).filter((name) => name !== 'queen-mq' || ADDRESS_VARIABLES.some((variable) => env[variable]));

/** QUEEN_BENCH_SECTIONS also takes these names, whose figures are only printed. */
export const PRINTED_SECTIONS = ['sustained', 'details'];
