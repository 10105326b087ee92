// QUEEN_CONSUME_FAST with a synchronous standby whose confirmations are delayed.
import { databaseUrl, startPostgres } from '../lib/postgres.mjs';
import { DELAY_MS, startDelay } from './loads.mjs';
import { asArguments, generate, inTurn, onPlainInstance } from './measure.mjs';
import { line, round, showRatio } from './report.mjs';

const CONSUMERS = [1, 8, 64];

/** @param {{port: number}} instance @param {number} connections @param {number} seconds */
function consume({ port }, connections, seconds) {
  return {
    rate: (/** @type {any} */ load) => load.ack.msgs_per_s,
    async run() {
      const common = { port, prefix: `r${process.hrtime.bigint()}`, partitions: 100, expect: 10000 * seconds, warmup: 0 };
      await generate(asArguments({ ...common, scenario: 'push', messages: 10, seconds: 600 }));
      const load = await generate(asArguments({ ...common, scenario: 'drain', batch: 1, connections, seconds }));
      if (load.loadgen.errors > 0) throw new Error(`${load.loadgen.errors} requests failed`);
      return load;
    },
  };
}

/** Runs body(url) with a primary whose synchronous standby confirms late. @template T @param {(url: string) => Promise<T>} body */
export async function withDelayedStandby(body) {
  const primary = await startPostgres({ fsync: 'on' }), relay = await startDelay({ host: '127.0.0.1', port: primary.port });
  const replica = await primary.addStandby({ port: relay.address().port });
  try {
    return await body(databaseUrl([primary]));
  } finally {
    await Promise.all([primary.remove(), replica.remove()]);
    relay.close();
  }
}

/** @param {{seconds: number}} context */
export const standby = ({ seconds }) => withDelayedStandby((url) => {
  /** @param {string} fast @param {(instance: any) => Promise<void>} body */
  const onHost = (fast, body) => onPlainInstance({ workers: '', env: { QUEEN_DATABASE_URL: url, QUEEN_CONSUME_FAST: fast } }, body);
  return onHost('false', (off) => onHost('true', async (on) => {
    for (const consumers of CONSUMERS) {
      const [fast, durable, ratio] = await inTurn(consume(on, consumers, seconds), consume(off, consumers, seconds));
      line('Standby', ['consumers', 'msg/s', 'with `QUEEN_CONSUME_FAST`', 'ratio', 'added, ms'],
        [consumers, round(durable.ack.msgs_per_s), round(fast.ack.msgs_per_s), showRatio(ratio), DELAY_MS]);
    }
  }));
});
