// A release that placed missing cursors by time, and walked by name, is upgraded in the middle of two seedings and a deletion.
import assert from 'node:assert/strict';
import path from 'node:path';
import { it } from 'node:test';
import { Instance } from '../../lib/instance.mjs';
import { Queen, until } from '../../lib/queen.mjs';
import { buildRelease, skipUnlessBuilt } from '../../lib/release.mjs';

const RELEASE = '6ce9280';
const PARTITIONS = 700;

it(`an upgrade from ${RELEASE} finishes seedings and deletions`, { skip: skipUnlessBuilt(RELEASE, 'the upgrade during a seeding'), timeout: 600000 }, async (t) => {
    const release = await import(path.join(await buildRelease(RELEASE), 'tests/lib/instance.mjs'));
    const queen = new Queen(await release.startInstance({ workers: 1, env: { QUEEN_BUILD_DIR: '' } }));
    t.after(() => {
        queen.close();
        return queen.instance.stop();
    });
    const psql = (sql) => queen.instance.psql(sql);
    const receive = async (consumerGroup, count) => {
        const ids = [];
        await until(async () => {
            const { json } = await queen.pop('q', { consumerGroup, batch: 1000, partitions: 64, autoAck: true });
            ids.push(...(json?.messages ?? []).map(({ transactionId }) => transactionId));
            return ids.length >= count;
        }, `${count} messages for ${consumerGroup}`, 60000);
        assert.equal((await queen.get(`/api/v1/resources/queues/q/depth?group=${consumerGroup}`)).json.pending, 0);
        return ids.sort();
    };

    const old = Array.from({ length: PARTITIONS }, (_, n) => `old${n}`);
    await queen.pushItems(old.map((transactionId, n) => ({ queue: 'q', partition: `p${n}`, transactionId, payload: 1 })));
    await psql(`create or replace function queen.log_walks_v1(p_walks int, p_ms int) returns bigint language sql as 'select 0';
        update queen.log_partitions set last_write_at = now() - interval '1 minute'`);
    await until(async () => await psql('select count(*) from queen.log_work') === '0', 'the partitions rest', 60000);
    for (const [consumerGroup, subscriptionMode] of [['all', 'all'], ['new', 'new'], ['removed', 'all']]) {
        await queen.popPartition('q', 'none', { consumerGroup, subscriptionMode });
    }
    await psql("select next from queen.group_delete_v2('removed', 'q', true, '', 300)");
    await queen.push('q', ['before'], 'p99');
    assert.equal(await psql("select count(*) from queen.log_walks where next <> ''"), '2');

    await queen.instance.down();
    queen.instance = new Instance({ ...queen.instance, env: { ...queen.instance.env, QUEEN_BUILD_DIR: process.env.QUEEN_BUILD_DIR } });
    await queen.instance.up();
    assert.equal(await psql("select subscriptions from queen.group_delete_v3('removed', 'q', true, true, 300)"), '1');
    await queen.push('q', ['after'], 'p98');
    assert.deepEqual(await receive('new', 2), ['after', 'before']);
    assert.deepEqual(await receive('all', PARTITIONS + 2), [...old, 'before', 'after'].sort());
    await until(async () => await psql("select count(*) from queen.log_consumers where consumer_group = 'removed'") === '0', 'the old cursors go', 60000);
});
