// A flow's member whose replay has outlasted its message, and then reaches the age limit.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { flowKey } from '../../lib/flow_key.mjs';
import { CLOCK_SETTINGS, passHours } from '../../lib/internals/clock.mjs';
import { useQueen } from '../../lib/queen.mjs';

const c = useQueen({ workers: 1, env: CLOCK_SETTINGS });

describe('a replay that reaches the age limit', () => {
    it('has failed, so the job after it waits', async () => {
        const flow = await flowKey(c.queen, { retentionEnabled: true, retentionSeconds: 3600 });
        await flow.push('a');
        await flow.push('z', { after: 'completed' });
        await flow.ack(await flow.take('a'), 'dlq');
        await passHours(c.instance, 2, false);
        assert.equal((await flow.jobs.run('a')).status, 200);
        await flow.is({ a: 'open', z: 'held' });

        await passHours(c.instance, 2, false);
        await flow.is({ a: 'failed', z: 'held' });
    });
});
