// With the settings that docs/migration.md starts with, the published queen-mq gets Queen MQ's behaviour from its defaults.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { checkout, run, startInstance } from '../lib/instance.mjs';
import { firstSettings } from '../lib/migration_page.mjs';
import { pythonWith } from './venv.mjs';

/* The default retryDelay, less a margin for the difference between two clocks. A slow machine only lengthens a pause. */
const LEAST_PAUSE_SECONDS = 0.95;

async function observe(t, env) {
    const python = await pythonWith('queen-2');
    const instance = await startInstance({ workers: 1, defaultPause: true, env });
    t.after(() => instance.stop());
    const output = await run(python, [`${checkout}/tests/clients/python/migration.py`, instance.url], { env: { ...process.env, NO_PROXY: '127.0.0.1' } });
    return JSON.parse(output.split('\n').find((line) => line.startsWith('{')));
}

describe('queen-mq for Python with its defaults', { timeout: 600_000 }, () => {
    it("starts a new group at the end and pauses between retries, with the manual's settings", async (t) => {
        const { received, pauses } = await observe(t, firstSettings());
        assert.deepEqual({ received, paused: pauses.map((seconds) => seconds >= LEAST_PAUSE_SECONDS) }, { received: ['after'], paused: [true, true] });
    });

    it('starts a new group at the oldest message without them', async (t) => {
        const { received, pauses } = await observe(t, {});
        assert.equal(received[0], 'before');
        t.diagnostic(`seconds between the attempts: ${pauses}`);
    });
});
