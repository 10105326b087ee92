// In the folders listed here, no file uses, directly or not, a function or variable of a file that uses it.
// The typed calls use nothing of HTTP. The object files show both; includes do not, because one header may serve several files.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

import { assertNoCycle } from './lib/cycles.mjs';

const ONE_WAY_FOLDERS = ['worker/append', 'worker/batch', 'worker/items', 'worker/pop', 'worker/push', 'worker/sqs', 'worker/transaction'];

const checkout = fileURLToPath(new URL('../..', import.meta.url));
const build = resolve(checkout, process.env.QUEEN_BUILD_DIR ?? 'build');

/** Pairs of a symbol and its source file. One call reads all files, because nm takes long to load its plugins. */
function symbols(folder, sources, which) {
  const objects = sources.map((source) => source.replace(/\.c$/, '.o'));
  const lines = execFileSync('nm', ['--portability', '--print-file-name', '--extern-only', which, ...objects], { cwd: join(build, 'app', folder), encoding: 'utf8' });
  return [...lines.matchAll(/^(\S+)\.o: (\S+)/gm)].map(([, file, name]) => [name, `${file}.c`]);
}

/** The C files of a folder and of its subfolders, relative to it. */
const sourcesOf = (folder) => readdirSync(join(checkout, 'app', folder), { recursive: true }).filter((name) => name.endsWith('.c'));

/** Maps each source file to the others in its folder that it uses. The build may still hold objects of removed files. */
function callGraph(folder) {
  const sources = sourcesOf(folder);
  const owners = new Map(symbols(folder, sources, '--defined-only'));
  const uses = symbols(folder, sources, '--undefined-only');
  const used = (source) => uses.filter(([, user]) => user === source).flatMap(([name]) => owners.get(name) ?? []);
  return new Map(sources.map((source) => [source, new Set(used(source))]));
}

for (const folder of ONE_WAY_FOLDERS) {
  test(`the files of ${folder} do not call each other in a circle`, () => {
    const graph = callGraph(folder);
    assert.ok(graph.size === 1 || [...graph.values()].some((used) => used.size > 0), 'nm shows no call between the files');
    assertNoCycle(graph);
  });
}

test('the folders of a pop call each other in one direction', () => {
  const calls = [...callGraph('worker/pop')].flatMap(([source, used]) => [...used].map((other) => [dirname(source), dirname(other)]));
  const between = new Set(calls.filter(([from, to]) => from !== to).map((pair) => pair.join(' -> ')));
  assert.deepEqual([...between].sort(), ['claim -> deliver', 'claim -> wait', 'request -> claim', 'request -> deliver', 'request -> wait']);
});

test('only the state machine of a pop changes its state, and its opening comment names each state and event', () => {
  const read = (file) => readFileSync(join(checkout, 'app/worker/pop', file), 'utf8');
  assert.deepEqual(sourcesOf('worker/pop').filter((file) => /->state = /.test(read(file))), ['request/pop_call.c']);
  const names = (block, name) => [...block.exec(read('pop.h'))[0].matchAll(name)].map(([, found]) => found);
  const states = names(/enum pop_state \{[^}]+/, /POP_(\w+)/g), events = names(/struct pop_events \{[^}]+/, /\(\*(\w+)\)/g);
  const [comment] = read('request/pop_call.c').split('*/');
  assert.ok(states.length > 0 && events.length > 0);
  assert.deepEqual([...states, ...events].filter((name) => !comment.includes(`\n *   ${name} `)), []);
});

const STATE_MACHINES = [
  { folder: 'worker/append', machine: 'push_call.c', header: 'push_call.c', prefix: 'PUSH' },
  { folder: 'worker/transaction', machine: 'transaction.c', header: 'transaction_types.h', prefix: 'TXN' },
];

for (const { folder, machine, header, prefix } of STATE_MACHINES) {
  test(`only ${machine} changes the state in ${folder}, and its opening comment names each state`, () => {
    const read = (file) => readFileSync(join(checkout, 'app', folder, file), 'utf8');
    assert.deepEqual(sourcesOf(folder).filter((file) => read(file).includes(`state = ${prefix}_`)), [machine]);
    const states = /enum \w+_state \{[^}]+/.exec(read(header))[0].match(new RegExp(`(?<=${prefix}_)\\w+`, 'g'));
    const [comment] = read(machine).split('*/');
    assert.deepEqual(states.filter((name) => !comment.includes(`\n *   ${name} `)), []);
  });
}

const OF_HTTP = /^(request_(answer|refuse|body$|head$|header$|add_header)|json_write_|admission_(refuse|poll)$|key_guard_(refuses|answer)|storage_(refuses|failed|answer_full))/;
const FOR_HTTP = /_(route|params|render)\.c$|\/pop_next\.c$/;

for (const folder of ['worker/items', 'worker/push', 'worker/pop', 'worker/ack']) {
  test(`only the routes of ${folder} read a request or write an answer`, () => {
    const sources = sourcesOf(folder);
    const uses = symbols(folder, sources, '--undefined-only').filter(([name]) => OF_HTTP.test(name));
    assert.ok(uses.length > 0, 'nm shows no answer');
    assert.deepEqual(uses.filter(([, file]) => !FOR_HTTP.test(file)), []);
  });
}

test('the library for appending reads no request and writes no answer', () => {
  const uses = symbols('worker/append', sourcesOf('worker/append'), '--undefined-only');
  assert.ok(uses.length > 0, 'nm shows no call');
  assert.deepEqual(uses.filter(([name]) => OF_HTTP.test(name) || name === 'request_input_refuse'), []);
});

test('outside worker/sqs, only the router uses that folder, and only through endpoint.h', () => {
  const app = join(checkout, 'app');
  const files = readdirSync(app, { recursive: true }).filter((file) => /\.[ch]$/.test(file) && !file.startsWith('worker/sqs/'));
  const uses = files.flatMap((file) => [...new Set(readFileSync(join(app, file), 'utf8').match(/worker\/sqs\/\w+\.h|(?<![\w.])sqs_\w+(?=\()/g))].map((use) => `${file}: ${use}`));
  assert.deepEqual(uses, ['worker/sqs/endpoint.h', 'sqs_screen', 'sqs_takes'].map((use) => `worker/routes.c: ${use}`));
});
