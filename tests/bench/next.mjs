// One message at a time: an ack that fetches with `next`, against a pop and an ack.
import { asArguments, configure, generate, onPlainInstance } from './measure.mjs';
import { RUNS } from './patterns.mjs';
import { compared, line } from './report.mjs';
import { fill } from './scenarios.mjs';
import { withDelayedStandby } from './standby.mjs';

/** @typedef {import('../lib/instance.mjs').Instance} Instance
 * @typedef {{connections: number, seconds: number, expect: number}} Load `expect` is the size of the backlog */

/** Messages a second from a new queue. @param {Instance} host @param {Load & {scenario: string, jobs: number}} load */
async function consume(host, load) {
  const queue = { prefix: `n${process.hrtime.bigint()}`, partitions: 100, jobs: load.jobs };
  if (load.jobs) await configure(host, `${queue.prefix}-0`, { profile: 'jobs' });
  await fill(host, load.expect, { ...queue, messages: 10 });
  const report = await generate(asArguments({ port: host.port, batch: 1, warmup: 0, ...queue, ...load }));
  if (report.loadgen.errors > 0) throw new Error(`${report.loadgen.errors} requests failed under --scenario ${load.scenario}`);
  return report.ack.msgs_per_s;
}

/** @param {string} database its description @param {object} env @param {Load} load */
const compare = (database, env, load) => onPlainInstance({ workers: '', env }, async (/** @type {Instance} */ host) => {
  for (const [jobs, queue] of ['ordered', 'jobs'].entries()) {
    const rate = (/** @type {string} */ scenario) => consume(host, { ...load, scenario, jobs }), pairs = [];
    for (let i = 0; i < RUNS; i++) pairs.push([await rate('next'), await rate('drain')]);
    line('Next', ['queue', 'database', 'consumers', 'ack with `next`, msg/s', 'pop 1 + ack, msg/s', 'ratio'],
      [queue, database, load.connections, ...compared(pairs)]);
  }
});

/** @type {Record<string, (context: {seconds: number}) => Promise<void>>} */
export const nextParts = {
  next: ({ seconds }) => compare('local', {}, { connections: 64, seconds, expect: 20000 * seconds }),
  'next-standby': ({ seconds }) => withDelayedStandby((url) =>
    compare('with a delayed standby', { QUEEN_DATABASE_URL: url }, { connections: 1, seconds, expect: 1000 * seconds })),
};
