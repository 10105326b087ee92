// Rules that reading the source can check.
import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { it } from 'node:test';
import { checkout } from '../lib/instance.mjs';
import { USES_HISTORY } from '../lib/release.mjs';

const PUBLIC = ['add', 'add_as', 'once', 'push', 'push_as', 'push_unique', 'push_unique_as', 'push_flow', 'push_flow_as', 'outbox'];
const WHOLE_SCHEMA_TESTS = ['bodies', 'concurrency', 'flat', 'message_cost', 'old_versions', 'other_queues', 'plan_age', 'plans', 'replica_identity'];

const read = (file) => fs.readFileSync(path.join(checkout, file), 'utf8');
const filesIn = (folder, ending) => fs.readdirSync(path.join(checkout, folder), { recursive: true }).filter((name) => name.endsWith(ending)).map((name) => `${folder}/${name}`);
const linesWith = (pattern, files) => files.flatMap((file) => read(file).split('\n').flatMap((line, i) => (pattern.test(line) ? `${file}:${i + 1}: ${line.trim()}` : [])));

it('end-to-end tests leave the names of tables and functions to tests/lib/internals', () => {
    const names = [
        ...read('sql/schema.sql').match(/(?<=^create (?:unlogged )?(?:table|sequence|view) queen\.)\w+/gm),
        ...filesIn('sql/functions', '.sql').map((file) => path.basename(file, '.sql')),
    ].filter((name) => !PUBLIC.includes(name));
    const unmistakable = names.filter((name) => /^log_|_v\d+$/.test(name));
    const named = new RegExp(`^(?!\\s*(//|/?\\*)).*((?<![.\\w])queen\\.(${names.join('|')})\\b(?![.(])|\\b(${unmistakable.join('|')})\\b)`);
    const files = ['tests/e2e', 'tests/lib'].flatMap((folder) => filesIn(folder, '.mjs'));
    assert.deepEqual(linesWith(named, files.filter((file) => !USES_HISTORY.test(file) && !file.includes('/internals/'))), []);
});

it('only patchFunction() reads the text of a function to change it, because it fails without a match', () => {
    const files = filesIn('tests/lib', '.mjs').filter((file) => !file.endsWith('/patches.mjs'));
    assert.deepEqual(linesWith(/pg_get_functiondef|prosrc/, files), []);
});

it('an SQL test is in a folder that sql/functions has, unless it is about the whole schema', () => {
    const folders = new Set(filesIn('sql/functions', '.sql').map((file) => path.relative('sql/functions', path.dirname(file))));
    const others = filesIn('tests/sql', '.sql').map((file) => path.relative('tests/sql', file)).filter((name) => !folders.has(path.dirname(name)));
    assert.deepEqual(others.sort(), WHOLE_SCHEMA_TESTS.map((name) => `${name}.sql`).sort());
});

it('the name of an SQL test does not start with a number', () => {
    assert.deepEqual(filesIn('tests/sql', '.sql').filter((file) => /^\d/.test(path.basename(file))), []);
});

it('queen.env is as it was released, because dpkg asks about any change and so stops an unattended upgrade', () => {
    assert.equal(hash('sha1', read('deploy/queen.env')), 'e74ac683f9f2bf217d4394d3a72114bf06af356f');
});

it('a sleep gives its reason', () => {
    const files = ['e2e', 'chaos', 'dashboard', 'deploy'].flatMap((folder) => filesIn(`tests/${folder}`, '.test.mjs'));
    assert.deepEqual(linesWith(/(?<![\w.])(sleep|setTimeout)\((?!.* \/\/ \S)|\.waitForTimeout\(/, files), []);
});

it('no program cuts a JSON value as it would a log line', () => {
    assert.deepEqual(filesIn('app', '.c').filter((file) => /\\":%\.\*s[^;]*SLICE_ARGS/.test(read(file))), []);
});

it("no program uses json-c's parser, which changes names and characters", () => {
    assert.deepEqual(linesWith(/json_tokener|json_object_from_f/, filesIn('app', '.c')), []);
});
