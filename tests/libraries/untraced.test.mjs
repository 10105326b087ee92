// Hiding a request uses the internals of tracers. If those change, it must still be sent, and once.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { untraced } from '../../app/clients/node/http/untraced.mjs';

function fail() {
    throw new Error('the internals have changed');
}

const sentryWith = (withScope) => ['__SENTRY__', { version: 'next', next: { acs: { withScope } } }];

const TRACERS = {
    'throws': sentryWith(fail),
    'throws afterwards': sentryWith((callback) => fail(callback({}))),
    'passes no scope': sentryWith((callback) => callback(null)),
    'never calls back': sentryWith(() => {}),
    'calls back later': sentryWith((callback) => queueMicrotask(() => callback({}))),
    'has another context': [Symbol.for('opentelemetry.js.api.1'), { context: {} }],
};

for (const [name, [key, tracer]] of Object.entries(TRACERS)) {
    it(`sends a request once beside a tracer that ${name}`, async (t) => {
        globalThis[key] = tracer;
        t.after(() => delete globalThis[key]);
        const succeeding = t.mock.fn(async () => 'answer');
        const failing = t.mock.fn(() => {
            throw new RangeError('refused');
        });

        assert.equal(await untraced(succeeding), 'answer');
        await assert.rejects(untraced(failing), RangeError);
        await nextTurn();
        assert.deepEqual([succeeding.mock.callCount(), failing.mock.callCount()], [1, 1]);
    });
}
