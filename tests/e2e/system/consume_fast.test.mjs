// QUEEN_CONSUME_FAST: while the synchronous standby is down, only leases are answered. After a failover, only they are lost.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { startInstance } from '../../lib/instance.mjs';
import { databaseUrl, startPostgres } from '../../lib/postgres.mjs';
import { ERROR_LEASE, Queen, until } from '../../lib/queen.mjs';

it('a pop is answered before its lease is durable, but an ack, autoAck and a subscription wait', { timeout: 120000 }, async (t) => {
    const primary = await startPostgres();
    await primary.psql('create role broker login; grant create on database postgres to broker');
    const standby = await primary.addStandby();
    const queen = new Queen(await startInstance({
        workers: 1,
        env: { QUEEN_CONSUME_FAST: 'true', QUEEN_DATABASE_URL: databaseUrl([primary, standby], { user: 'broker' }), QUEEN_POP_CONNECTIONS: '4' },
    }));
    t.after(async () => {
        queen.close();
        await queen.instance.stop();
        await Promise.all([primary.remove(), standby.remove()]);
    });
    for (const queue of ['named', 'searched', 'acked', 'auto', 'subscribed']) {
        await queen.push(queue, ['a', 'b']);
        await (await queen.take(queue, ['a'], { batch: 1 })).complete();
    }
    await queen.configure('subscribed', {}, { namespace: 'subscribed' });
    const toAck = await queen.take('acked', ['b']);
    await queen.push('acked', ['c']); // so the standby has that lease
    await standby.ctl('stop', '-m', 'immediate');

    const lost = await queen.take('named', ['b'], { batch: 1 });
    assert.equal((await queen.popPartition('searched', 'Default')).status, 200);
    let answered = 0;
    const durable = [];
    for (const [statement, send] of [
        ['log_ack_multi', () => toAck.ack([['b']])],
        ['log_pop_(serve|multi)', () => queen.pop('auto', { autoAck: true })],
        ['log_pop_discover', () => queen.popDiscover({ namespace: 'subscribed', consumerGroup: 'new' })],
    ]) {
        durable.push(send().catch(() => {}).finally(() => answered++));
        await until(async () => answered > 0 || await primary.psql(
            `select count(*) from pg_stat_activity where wait_event = 'SyncRep' and query ~ '${statement}'`) !== '0', `${statement} waits for the standby`);
        assert.equal(answered, 0, statement);
    }

    await primary.ctl('stop', '-m', 'immediate');
    await standby.ctl('start');
    await standby.ctl('promote');
    await Promise.all(durable);
    const again = await queen.take('named', ['b'], { batch: 1 }, { waitMs: 60000 });
    assert.equal((await lost.ack([['b']]))[0].error, ERROR_LEASE);
    await again.complete();
    await queen.take('acked', ['c']);
});
