// The cooldown of a job's failed run outlasts its replay.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { flowKey } from '../../lib/flow_key.mjs';
import { endCooldowns, settledFlow } from '../../lib/internals/flow_rows.mjs';
import { HOUR } from '../../lib/jobs.mjs';
import { useQueen } from '../../lib/queen.mjs';

const c = useQueen();
const TWO_AN_HOUR = { concurrency: 2, cooldownSeconds: HOUR };

it('a failed run and its replay each take a place', async () => {
    const flow = await flowKey(c.queen);
    await flow.push('a', TWO_AN_HOUR);
    await flow.ack(await flow.take('a'), 'dlq');
    await flow.is({ a: 'failed' });
    await flow.jobs.run('a');
    await flow.take('a');

    await flow.push('b', TWO_AN_HOUR);
    assert.equal((await settledFlow(c.instance, flow.key)).b, 'held');
    await endCooldowns(c.instance, flow.key);
    await flow.is({ a: 'open', b: 'open' });
});
