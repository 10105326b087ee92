// What the tests of cost count: the statements of a load, and none that only a slow machine causes.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { useCountedHosts } from '../../lib/everyday.mjs';
import { countLoad } from '../../lib/internals/load_counts.mjs';
import { unique, until } from '../../lib/queen.mjs';

describe('the count of a load', () => {
    const c = useCountedHosts(1);

    it('leaves out the set-up of a connection', async () => {
        const queue = unique(), read = () => until(async () => (await c.queen.get(`/api/v1/resources/queues/${queue}`)).status === 200, 'the queue is read');
        await c.queen.push(queue, ['a']);
        await c.quiet();
        const connected = await countLoad(c.server, read);
        const connecting = await countLoad(c.server, async () => {
            await c.server.psql("select pg_terminate_backend(pid, 60000) from pg_stat_activity where application_name like 'queen-%'");
            await read();
        });
        assert.equal(Object.keys(connected.statements).length, 1);
        assert.deepEqual(Object.keys(connecting.statements), Object.keys(connected.statements));
    });
});
