// A host that receives a large answer slowly is not taken for a frozen one.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { describe, it } from 'node:test';
import { useFarHost } from '../../lib/far_host.mjs';
import { READ_A_TABLE } from '../../lib/internals/sessions.mjs';
import { until, useQueen } from '../../lib/queen.mjs';

describe('a slow link to the database', () => {
    const c = useQueen({ workers: 1, env: { QUEEN_STMT_TIMEOUT_MS: '5000' } }); // its keeper is the impatient one
    const far = useFarHost(c, { workers: 1, env: { QUEEN_STMT_TIMEOUT_MS: '120000' } });
    const sending = (count) => until(async () =>
        Number(await c.instance.psql("select count(*) from pg_stat_activity where wait_event = 'ClientWrite'")) === count, `${count} sessions send`, 40000);

    /* A psql whose output nobody reads. */
    function session(t, name, sql) {
        const psql = spawn('psql', ['-Xq', '-d', `host=${c.instance.runDir}/postgres user=queen dbname=queen application_name=${name}`], { stdio: ['pipe', 'pipe', 'ignore'] });
        psql.stdin.write(`${sql};\n`);
        t.after(() => psql.kill('SIGKILL'));
    }

    it('loses a session only if that blocks another or makes no progress', async (t) => {
        const payload = randomBytes(2.5e6).toString('base64'), pops = {};
        for (const queue of ['slow', 'blocking']) {
            await c.queen.pushItems([{ queue, transactionId: 'a', payload }]);
            await (await c.queen.take(queue, ['a'])).ack([['a', 'retry']]); // the cursor exists
        }
        far.relay.bytesPerSecond = 80000;
        for (const queue of ['slow', 'blocking']) {
            pops[queue] = far.queen.pop(queue, { wait: true, timeout: 50000, autoAck: true });
            await sending(Object.keys(pops).length);
        }
        const seek = c.queen.post('/api/v1/consumer-groups/__QUEUE_MODE__/queues/blocking/seek', { timestamp: '2000-01-01T00:00:00Z' });
        session(t, 'queen-pop', `begin; ${READ_A_TABLE}; copy (select repeat('x', 1000) from generate_series(1, 1000000)) to stdout`);
        await until(() => c.instance.log('keeper').match(/\d+ of queen-pop/g)?.length >= 2, 'two sessions are ended', 40000);
        assert.equal((await seek).status, 200);
        await sending(1);
        far.relay.bytesPerSecond = Infinity;
        for (const pop of Object.values(pops)) assert.ok((await pop).json.messages[0].data === payload);
        assert.equal(c.instance.log('keeper').match(/\d+ of queen-pop/g).length, 2);
    });
});
