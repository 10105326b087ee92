// An exception of make test-compat covers one wrong result and nothing else.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { EXCEPTIONS } from '../compat/exceptions.mjs';
import { judge, whyTooWide } from '../compat/verdict.mjs';

const LISTED = { file: 'pop/pop', test: 'pops', error: "{ + a: 2, - a: 1, b: 0, queue: 'q-…' }" };
const FILE = '/tree/tests/e2e/pop/pop.test.mjs';

function errorOf(actual) {
    try {
        assert.deepEqual({ queue: 'q-1f', b: 0, ...actual }, { a: 1, b: 0, queue: 'q-1f' });
    } catch (error) {
        return error.stack;
    }
}

const problems = (result, exception = LISTED) => judge({ file: FILE, code: result.error ? 1 : 0, output: JSON.stringify(result) }, [exception]).problems;

describe('an exception for a released test', () => {
    it('covers its failure', () => assert.deepEqual(problems({ test: 'pops', error: errorOf({ a: 2 }) }), []));

    it('covers no other result, no further difference and no other test', () => {
        for (const actual of [{ a: 3 }, { a: 2, b: 1 }, { a: 2, z: 1 }]) assert.match(problems({ test: 'pops', error: errorOf(actual) })[0], /^"pops" failed\n\{ \+ a: /);
        assert.match(problems({ test: 'acks', error: errorOf({ a: 2 }) })[0], /^"acks" failed/);
    });

    it('must be needed, unless it is marked', () => {
        assert.match(problems({ test: 'pops' })[0], /no longer fails/);
        assert.deepEqual(problems({ test: 'pops' }, { ...LISTED, sometimes: true }), []);
    });

    it('covers its failure in the report of another test', () => {
        const report = (a) => ({ test: 'all', error: `Error: exit 1\ntest at ${FILE}:1:1\n✖ pops (1.5ms)\n  ${errorOf({ a })}` });
        const rerun = { ...LISTED, sometimes: true };
        assert.deepEqual(problems(report(2), rerun), []);
        assert.match(problems(report(3), rerun)[0], /^"pops" failed/);
    });

    it("covers it also where only the stack names the file, and no other file's", () => {
        const entry = (file) => `✖ pops (1.5ms)\n  ${errorOf({ a: 2 }).split(/\n\s+at /)[0]}\n      at TestContext.<anonymous> (file://${file}:1:1)\n\n`;
        const report = (...files) => ({ test: 'all', error: `Error: failing tests:\n\n${files.map(entry).join('')}` });
        const rerun = { ...LISTED, sometimes: true };
        assert.deepEqual(problems(report(FILE), rerun), []);
        assert.equal(problems(report(FILE, '/tree/tests/e2e/other.test.mjs'), rerun).length, 1);
    });
});

describe('an exception is too wide', () => {
    it("for a model or a test that runs another language's tests, whatever its error", () => {
        for (const file of ['queue_model', 'system/job_model', 'tests/clients/library_python']) {
            assert.match(whyTooWide({ file, error: 'seed […] the model expects […]', line: 85 }), /with a patch/);
        }
    });

    it('if its error names nothing, unless it gives the assertion', () => {
        for (const error of ['[…]TypeError[…]', 'Command failed[…]', '{ […]- […] }', '… !== …', 'did not happen within 30000 ms: […]', '[…] + actual - expected […]']) {
            assert.match(whyTooWide({ ...LISTED, error }), /fits any failure/, error);
            assert.equal(whyTooWide({ ...LISTED, error, line: 1 }), undefined);
        }
        assert.match(whyTooWide({ ...LISTED, error: '[…]', line: 1 }), /fits any failure/);
        assert.equal(whyTooWide(LISTED), undefined);
    });

    it('in none of the listed cases', () => assert.deepEqual(EXCEPTIONS.filter(whyTooWide), []));
});

describe('a released test file runs again', () => {
    const failure = (test, a) => JSON.stringify({ test, error: errorOf({ a }) });
    const again = (code, ...lines) => judge({ file: FILE, code, output: lines.join('\n') }, [], [LISTED]).raced;

    it('for a listed race', () => assert.equal(again(1, failure('pops', 2)), true));

    it('also if that has cancelled other tests', () => {
        const cancelled = JSON.stringify({ test: 'acks', error: 'test did not finish before its parent and was cancelled' });
        assert.deepEqual([again(1, cancelled, failure('pops', 2)), again(1, cancelled)], [true, false]);
    });

    it('not if anything else is wrong, or nothing', () => {
        assert.equal(again(1, failure('pops', 3)), false);
        assert.equal(again(1, failure('pops', 2), failure('acks', 2)), false);
        assert.equal(again(null, failure('pops', 2)), false);
        assert.equal(again(0, '{"test":"pops"}'), false);
    });
});
