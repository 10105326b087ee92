// The folders of app/ form layers: none includes, directly or not, a folder that includes it.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

import { assertNoCycle } from './lib/cycles.mjs';

const app = fileURLToPath(new URL('../../app', import.meta.url));

/** Maps each folder to the other folders that its files include. */
function includeGraph(folder = '.', graph = new Map()) {
  const used = new Set();
  for (const entry of readdirSync(join(app, folder), { withFileTypes: true })) {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) includeGraph(path, graph);
    if (!/\.[ch]$/.test(path)) continue;
    for (const [, header] of readFileSync(join(app, path), 'utf8').matchAll(/^#include "(.+)"/gm)) used.add(dirname(header));
  }
  used.delete(folder);
  return graph.set(folder, used);
}

test('there is no include cycle between folders', () => {
  assertNoCycle(includeGraph());
});

test('an include of a feature by the core is reported', () => {
  const graph = includeGraph();
  graph.get('worker/core').add('worker/pop');
  assert.throws(() => assertNoCycle(graph, ['worker/pop']), /cycle: .*worker\/core -> worker\/pop/);
});
