// How long a running host pauses while a distant queenctl migrates its database (docs/operations.md, "Upgrade").
//
//   node tests/bench/upgrade_pause.mjs RELEASE [LATENCY_MS]
import { once } from 'node:events';
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads';
import { startPgRelay } from '../lib/pg_relay.mjs';
import { databaseUrl } from '../lib/postgres.mjs';
import { Queen } from '../lib/queen.mjs';
import { queenctl } from '../lib/queenctl.mjs';
import { importRelease } from '../lib/release.mjs';

const RUNS = 5;

/** Runs in a thread of its own, because the relay's latency blocks it. @param {{socket: string, latencyMs: number}} database */
async function migrate({ socket, latencyMs }) {
  const relay = await startPgRelay(socket);
  relay.latencyMs = latencyMs;
  const { code, output } = await queenctl(databaseUrl([relay], { database: 'queen' }), ['migrate']);
  await relay.close();
  if (code !== 0) throw new Error(output);
  parentPort?.postMessage(relay.mostRoundTrips);
}

/** One client pushes without a break. @param {string} commit @param {number} latencyMs */
async function measure(commit, latencyMs) {
  const instance = await (await importRelease(commit)).startInstance({ workers: 1, env: { QUEEN_BUILD_DIR: '' } });
  const queen = new Queen(instance);
  const push = () => queen.pushItems([{ queue: 'orders', payload: 1 }]);
  try {
    await push();
    const thread = new Worker(new URL(import.meta.url), { workerData: { socket: `${instance.runDir}/postgres/.s.PGSQL.5432`, latencyMs } });
    let migrating = true, pauseMs = 0;
    const pushing = (async () => {
      for (let stored = performance.now(); migrating;) {
        if ((await push()).json?.[0]?.status !== 'queued') continue;
        pauseMs = Math.max(pauseMs, performance.now() - stored);
        stored = performance.now();
      }
    })();
    const [roundTrips] = await once(thread, 'message').finally(() => { migrating = false; });
    await pushing;
    return { pauseMs: Math.round(pauseMs), roundTrips };
  } finally {
    queen.close();
    await instance.stop();
  }
}

if (isMainThread) {
  for (let run = 0; run < RUNS; run++) console.log(await measure(process.argv[2], Number(process.argv[3] ?? 2)));
} else {
  await migrate(workerData);
}
