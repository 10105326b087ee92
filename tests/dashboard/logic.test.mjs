// The dashboard's modules that need no browser.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { describe, it } from 'node:test';
import { hostAdvice, queueAdvice } from '../../nginx/dashboard/core/findings.js';
import { flowMeter } from '../../nginx/dashboard/core/flow.js';
import { errorCause, unitText } from '../../nginx/dashboard/core/format.js';

describe('advice', () => {
    const healthy = { database: 'connected', schema: 'ready', workers: 'running', keeper: 'running', flusher: 'running', storage: 'unwatched' };
    const titles = (faults) => hostAdvice({ ...healthy, ...faults }).map(({ title }) => title);

    it("names each of the host's faults, and a lost database only once", () => {
        assert.deepEqual(titles({}), []);
        assert.deepEqual(titles({ draining: true }), ['draining']);
        assert.deepEqual(titles({ database: 'disconnected', schema: 'unknown', connections: 'failing' }), ['database down']);
        assert.deepEqual(titles({ schema: 'outdated', connections: 'exhausted', storage: 'full', keeper: 'stalled', workers: 'stalled', flusher: 'stopped' }),
            ['schema outdated', 'connections exhausted', 'disk full', 'keeper stalled', 'worker stalled', 'flusher stopped']);
    });

    it('has a text for every state that the API describes', () => {
        const api = fs.readFileSync(new URL('../../docs/openapi.yaml', import.meta.url), 'utf8');
        for (const state of /enum: \[(pop_maintenance, .*)]/.exec(api)[1].split(', ')) {
            assert.ok(queueAdvice({ state, queue: 'q', consumerGroup: 'g', count: 1, oldestSeconds: 9 }).text, state);
        }
    });

    it('leads to the page with the remedy', () => {
        const pages = { crash_loop: 'queue', timers_overdue: 'timers', schedules_overdue: 'schedules', dead_letters: 'dead-letters', pop_maintenance: 'system',
            defaults_differ: 'system' };
        for (const [state, expected] of Object.entries(pages)) {
            const { page, query, subject } = queueAdvice({ state, queue: 'q', consumerGroup: '__QUEUE_MODE__', count: 1, oldestSeconds: 9 });
            assert.deepEqual([page, query, subject], [expected, { queue: 'q', consumerGroup: '__QUEUE_MODE__' }, 'q']);
        }
    });
});

describe('flow', () => {
    /* A look is [second, pushed, consumed, pending]. */
    function after(...looks) {
        const meter = flowMeter();
        return Object.values(looks.map(([second, pushed, consumed, pending]) => (
            meter({ timestamp: new Date(second * 1000).toISOString(), pushed, consumed, pending }))).at(-1));
    }

    it('knows nothing after one look', () => assert.deepEqual(after([0, 9, 0, 9]), [NaN, NaN, '–']));

    it('takes the time left from the backlog, since several groups add to the rate out', () => {
        assert.deepEqual(after([0, 1300, 0, 1300], [10, 1350, 450, 1200]), [5, 45, '2 min']);
        assert.deepEqual(after([0, 9, 0, 9], [10, 19, 30, 19]), [1, 3, 'growing']);
        assert.deepEqual(after([0, 9, 0, 9], [10, 9, 0, 9]), [0, 0, 'not shrinking']);
        assert.deepEqual(after([0, 9, 0, 9], [9, 9, 9, 0]), [0, 1, '–']);
    });

    it('forgets what is older than a minute, unless it is the last look', () => {
        assert.deepEqual(after([0, 0, 0, 0], [5, 900, 0, 900], [35, 900, 300, 600], [65, 900, 600, 300]), [0, 10, '30 s']);
        assert.deepEqual(after([0, 0, 0, 0], [900, 900, 900, 0]), [1, 1, '–']);
    });

    it('shows no rate when a deletion has lowered the totals', () => assert.deepEqual(after([0, 9, 9, 0], [5, 1, 1, 0]), [NaN, NaN, '–']));
});

describe('the unit of an option', () => {
    for (const [value, unit, text] of [
        [0, 'seconds', 'seconds'], [90, 'seconds', 'seconds'], [604800, 'seconds', 'seconds (7 d)'], [1000, 'milliseconds', 'milliseconds (1 s)'],
        [1, 'retries', 'retry'], [5 * 2 ** 30, 'bytes', 'bytes (5 GiB)'],
    ]) it(`follows ${value} as ${text}`, () => assert.equal(unitText(value, unit), text));
});

describe('the line that stands for an error', () => {
    const frame = '\n    at f (a.js:1:2)';
    for (const [error, line] of [
        [`AssertionError: not equal:\n+ actual - expected\n\n+ a: 1\n- a: 2${frame}`, 'AssertionError: not equal:'],
        [`Error: outer${frame}\nCaused by: Error: inner${frame}`, 'Error: outer'],
        [`Error: \nInvalid call\n\nmore${frame}`, 'Error: Invalid call'],
        [`TypeError: ${frame}`, 'TypeError:'],
        [`Error: ${JSON.stringify([{ code: 'too_big', path: ['age'] }], null, 2)}${frame}`, 'Error: [{"code": "too_big","path": ["age"]}]'],
        ['Invalid order:\n{\n  "total": "missing"\n}', 'Invalid order: {"total": "missing"}'],
        [`SyntaxError: Unexpected token {${frame}`, 'SyntaxError: Unexpected token {'],
        ['\r\n  disk full\r\nmore', 'disk full'],
        ['Traceback (most recent call last):\n  File "a.py", line 1\n    f()\nValueError: two\nlines\n', 'ValueError: two'],
        ['exit code 1: Traceback (most recent call last):\n  File "a.py"\nKeyError: 7', 'KeyError: 7'],
        ['HTTP 500: no\n  File "a.py"\nKeyError: 7', 'HTTP 500: no'],
    ]) it(`is ${line}`, () => assert.equal(errorCause(error), line));
});
