// The folders of app/ form layers: none includes, directly or not, a folder that includes it.
// What two programs share lies in a library below both.
import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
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

test('only a program includes its own headers', () => {
  const top = (folder) => folder.split('/')[0];
  const programs = readdirSync(app).filter((folder) => existsSync(join(app, folder, 'main.c')));
  assert.ok(programs.includes('pool') && programs.includes('ctl'));
  const foreign = [...includeGraph()].flatMap(([folder, used]) =>
    [...used].filter((other) => programs.includes(top(other)) && top(other) !== top(folder)).map((other) => `${folder} -> ${other}`));
  assert.deepEqual(foreign, []);
});

test('other folders include exactly those headers of worker/append that its README lists', () => {
  const read = (file) => readFileSync(join(app, file), 'utf8');
  const found = (text, pattern) => [...text.matchAll(pattern)].map(([, name]) => name);
  const others = readdirSync(app, { recursive: true }).filter((file) => /\.[ch]$/.test(file) && dirname(file) !== 'worker/append');
  const included = (file) => found(read(file), /^#include "worker\/append\/(.+)"/gm);
  const listed = found(read('worker/append/README.md'), /^\| `(\w+\.h)` \|/gm);
  assert.ok(listed.length <= 5);
  const reached = [...others, ...listed.map((header) => `worker/append/${header}`)].flatMap(included);
  assert.deepEqual([...new Set(reached)].sort(), listed.sort());
});

test('only the router includes the push route', () => {
  const users = [...includeGraph()].filter(([, used]) => used.has('worker/push')).map(([folder]) => folder);
  assert.deepEqual(users, ['worker']);
});
