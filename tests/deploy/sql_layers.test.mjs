// The SQL functions have the layers, parameters and planner settings that sql/README.md describes.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { checkout } from '../lib/instance.mjs';
import { namedInC, namedInSql, readAll } from './lib/sql_names.mjs';

const INDEXED = ['enable_seqscan = off', 'enable_bitmapscan = off'];
const GENERIC = [...INDEXED, 'plan_cache_mode = force_generic_plan'];
const COMBINATIONS = [[], INDEXED, GENERIC, [...GENERIC, 'enable_hashjoin = off', 'enable_mergejoin = off', 'enable_memoize = off'],
    [...INDEXED, 'plan_cache_mode = force_custom_plan']].map(String);

const read = (...names) => fs.readFileSync(path.join(checkout, 'sql', ...names), 'utf8');
const layers = /^## Layers[^]*?^## /m.exec(read('README.md'))[0].match(/(?<=^\|[\w ]*\| \[?`)\w+/gm);
const functions = fs.readdirSync(path.join(checkout, 'sql/functions'), { recursive: true }).filter((file) => file.endsWith('.sql')).map((file) => {
    const [head, body] = read('functions', file).replace(/--.*/g, '').split(/\$\$|^return /m);
    const signature = head.replace(/'[^']*'/g, '').split(/\b(returns|language)\b/)[0];
    const inputs = signature.match(/(?<=[(,]\s*((inout|variadic) )?)(?!(out|inout|variadic) )\w+/g) ?? [];
    return {
        name: path.basename(file, '.sql'),
        folder: path.dirname(file),
        parameters: head.match(/(?<!\bout )\bp_\w+/g) ?? [],
        settings: head.match(/(?<=set )(enable_(?!\w*sort)\w+|plan_cache_mode) = \w+/g) ?? [],
        sorts: head.includes('language plpgsql') && !head.includes('enable_sort = off'),
        compiles: !head.includes('jit = off'),
        calls: new Set(namedInSql(body)),
        // A name before => belongs to the function that is called.
        unread: inputs.filter((name) => !new RegExp(`\\b${name}\\b(?! =>)`).test(body)),
    };
});
for (const f of functions) f.callers = functions.filter((caller) => caller !== f && caller.calls.has(f.name));
const ofPrograms = new Set(namedInC(readAll('app', /\.[ch]$/)));
const isEntry = (f) => ofPrograms.has(f.name) || f.callers.length === 0;
const names = (wanted) => functions.filter(wanted).map((f) => f.name).sort();

test('the README lists each folder once', () => {
    assert.deepEqual([...layers].sort(), [...new Set(functions.map((f) => f.folder))].sort());
});

test('no function calls one of a higher layer', () => {
    assert.ok(functions.some((f) => f.callers.some((caller) => caller.folder !== f.folder)));
    const below = (f) => f.callers.filter((caller) => layers.indexOf(caller.folder) < layers.indexOf(f.folder));
    assert.deepEqual(functions.flatMap((f) => below(f).map((caller) => `${caller.folder}/${caller.name} calls ${f.folder}/${f.name}`)), []);
});

test('only an entry point takes more than ten values', () => {
    assert.deepEqual(names((f) => !isEntry(f) && f.parameters.length > 10), []);
});

test('a function reads each of its parameters', () => {
    assert.deepEqual(functions.flatMap((f) => f.unread.map((name) => `${f.name}: ${name}`)), []);
});

test('planner settings come in the known combinations', () => {
    assert.deepEqual(names((f) => !COMBINATIONS.includes(String(f.settings))), ['log_txn_find_v1', 'queue_metrics_rollup_v1', 'queue_stored_v1']);
});

test('no function repeats the settings that all its callers give it', () => {
    const inherits = (f, setting, below = []) => !isEntry(f) && f.callers.every((caller) => {
        const own = caller.settings.find((each) => each.split(' ')[0] === setting.split(' ')[0]);
        return own ? own === setting : below.includes(caller) || inherits(caller, setting, [...below, f]);
    });
    assert.deepEqual(names((f) => f.settings.length > 0 && f.settings.every((setting) => inherits(f, setting))), []);
});

test('a function that reads job rows in the order of an index turns off sorts', () => {
    assert.deepEqual(names((f) => f.sorts && ['open', 'counted', 'cancelled'].some((kind) => f.calls.has(`jobs_${kind}_v1`))), []);
});

test('queen.push changes no planner setting in the session of its user, unless jit is off', () => {
    const inPush = (f, seen = new Set()) => !seen.has(f) && f.compiles
        && (!/_v\d+$/.test(f.name) || f.callers.some((caller) => inPush(caller, seen.add(f))));
    assert.deepEqual(names((f) => f.settings.length > 0 && inPush(f)), []);
});
