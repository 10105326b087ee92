// Each admitted difference from the latest release names its line in the changelog, and admits nothing else.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ADMITTED as ANSWERS } from '../lib/differential/admitted.mjs';
import { readPage } from '../lib/markdown.mjs';
import { ADMITTED as MANUAL } from '../manual/admitted.mjs';
import { MANUAL_TESTS } from '../manual/files.mjs';
import { problemsOf } from '../manual/verdict.mjs';

it("each admitted difference names one line of the changelog's newest section", () => {
    const lines = readPage('docs/changelog.md').split(/^## /m)[1].split('\n');
    const namesOne = ({ changelog }) => lines.filter((line) => line.includes(changelog)).length === 1;
    assert.deepEqual([...ANSWERS, ...MANUAL].filter((entry) => !namesOne(entry)), []);
});

it('each admitted difference from the manual belongs to a file that runs, and does not fit every failure', () => {
    assert.deepEqual(MANUAL.filter(({ file, error }) => !MANUAL_TESTS[file] || error.test('any failure')), []);
});

describe('a released test of the manual', () => {
    const entry = { test: 'pops', error: /no such field/ };
    const passes = (name, more) => ({ type: 'test:pass', data: { name, file: '/a.mjs', details: { type: 'test' }, ...more } });
    const fails = (name, message) => ({ type: 'test:fail', data: { name, details: { error: { cause: new Error(message) } } } });
    const problems = (events, admitted) => problemsOf(events, admitted).map(({ data }) => data.name);

    it('may fail only in the admitted test, and with the admitted error', () => {
        const admittedFailure = fails('pops', 'no such field');
        assert.deepEqual(problems([admittedFailure], [entry]), []);
        assert.deepEqual(problems([admittedFailure], []), ['pops']);
        assert.deepEqual(problems([admittedFailure, fails('acks', 'no such field'), fails('pops', 'lost')], [entry]), ['acks', 'pops']);
    });

    it('must fail as admitted', () => {
        assert.deepEqual(problems([passes('pops')], []), []);
        assert.deepEqual(problems([passes('pops')], [entry]), ['pops']);
    });

    it('must run a test', () => assert.deepEqual(problems([passes('/a.mjs'), passes('pops', { skip: true })], []), ['the file']));
});
