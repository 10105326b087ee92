// Hosts and workers that share a load wait for more requests before they commit. A lone client is no load.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Queen, unique, useQueen } from '../../lib/queen.mjs';
import { startInstance } from '../../lib/instance.mjs';

describe('gathering', () => {
  const first = useQueen({ workers: 1 });

  it('never delays a lone client that pushes batches through two hosts', async (t) => {
    const url = `host='${first.instance.runDir}/postgres' user=queen dbname=queen`;
    const instance = await startInstance({ workers: 1, env: { QUEEN_DATABASE_URL: url } });
    const hosts = [new Queen(first.instance), new Queen(instance)];
    t.after(() => {
      for (const host of hosts) host.close();
      return instance.stop();
    });
    const queue = unique();
    for (const size of [20, 1, 10, 1, 20, 1]) {
      for (const host of hosts) await host.push(queue, Array.from({ length: size }, () => unique()));
    }
    for (const host of hosts) assert.equal((await host.counters()).gather_waits, 0);
  });
});
