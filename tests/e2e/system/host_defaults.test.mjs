// Hosts whose QUEEN_DEFAULT_* settings differ.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { startInstance } from '../../lib/instance.mjs';
import { until, useQueen } from '../../lib/queen.mjs';

const c = useQueen({ workers: 1 });
const findings = async () => (await c.queen.get('/api/v1/resources/attention')).json.findings;
const doctor = () => c.instance.queenctl('doctor').catch((error) => error.message);

it('doctor and "needs attention" report them while both hosts run', async (t) => {
    const other = await startInstance({ workers: 1, env: {
        QUEEN_DATABASE_URL: `host=${c.instance.runDir}/postgres user=queen dbname=queen`,
        QUEEN_DEFAULT_PROFILE: 'jobs', QUEEN_DEFAULT_RETRY_SCOPE: 'message', QUEEN_DEFAULT_RETRY_DELAY: '5', QUEEN_DEFAULT_MAX_DELIVERIES: '4',
    } });
    t.after(() => other.stop());
    await until(async () => (await findings()).length > 0, 'a finding');
    assert.deepEqual(await findings(), [{ state: 'defaults_differ', queue: null, consumerGroup: null, count: 4, oldestSeconds: null }]);
    const output = await doctor();
    assert.match(output, new RegExp(`warning: queue defaults: QUEEN_DEFAULT_PROFILE is "jobs" on .*${other.runDir}\\), but "none" on .*${c.instance.runDir}`));

    await other.down();
    assert.deepEqual(await findings(), []);
    assert.match(await doctor(), /ok: +queue defaults/);
    assert.match(await other.queenctl('doctor').catch((error) => error.message), /QUEEN_DEFAULT_PROFILE is "jobs" in the settings of this command/);
});
