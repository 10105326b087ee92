// The feed's positions after commits are lost, while no program of Queen takes part.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { after, before, it } from 'node:test';
import { feedEntries, feedPage, idsOf } from '../../lib/feed.mjs';
import { startInstance } from '../../lib/instance.mjs';
import { databaseUrl, startPostgres } from '../../lib/postgres.mjs';
import { Queen, until } from '../../lib/queen.mjs';

let primary, standby, queen;

before(async () => {
    primary = await startPostgres();
    standby = await primary.addStandby();
    await primary.psql('alter system reset synchronous_standby_names');
    await primary.ctl('reload');
    queen = new Queen(await startInstance({ workers: 1, env: { QUEEN_DATABASE_URL: databaseUrl([primary, standby]) } }));
});

after(async () => {
    queen?.close();
    await queen?.instance.stop();
    await Promise.all([primary?.remove(), standby?.remove()]);
});

/* Pushes five messages and reads them, has `lose` lose them, pushes seven, and reads on. */
async function readAcross(queue, lose) {
    const pushEach = async (ids) => {
        for (const id of ids) await queen.push(queue, [id], 'p');
    };
    await pushEach('12345');
    const { next: from, entries } = await feedPage(queen, { from: 'earliest', queues: [queue] });
    assert.equal(idsOf(entries), '1 2 3 4 5');
    await lose();
    await until(async () => (await queen.post('/api/v1/configure', { queue })).status === 200, 'the database is back', 60000);
    await pushEach('abcdefg');
    const read = await until(async () => {
        const found = await feedEntries(queen, { from: 'earliest', queues: [queue] });
        return found.length === 7 && found;
    }, 'the pushes are stored');
    assert.equal(idsOf(read), 'a b c d e f g');
    assert.deepEqual(await feedEntries(queen, { from }), read);
    const answer = await queen.post('/api/v1/feed', { from, previousTs: entries.at(-1).ts });
    assert.equal(answer.json.error, 'HISTORY_CHANGED');
}

it('gives no position twice after pg_restore into the running server', async () => {
    const archive = `${primary.dir}/queen.dump`, database = ['-d', databaseUrl([primary])];
    await feedPage(queen, {});
    execFileSync(`${primary.bin}/pg_dump`, [...database, '--format=custom', '--file', archive]);
    await readAcross('restored', async () => {
        await queen.instance.down();
        await primary.psql('drop schema queen cascade');
        execFileSync(`${primary.bin}/pg_restore`, [...database, '--single-transaction', archive]);
        await queen.instance.up();
    });
});

it('gives no position twice after a failover to a standby that lags', async () => {
    await feedPage(queen, {});
    const written = await primary.psql('select pg_current_wal_flush_lsn()');
    await until(async () => await standby.psql(`select pg_last_wal_replay_lsn() >= '${written}'`) === 't', 'the standby has the feed');
    await standby.ctl('stop');
    await readAcross('failed-over', async () => {
        await primary.ctl('stop', '-m', 'immediate');
        await standby.ctl('start');
        await standby.ctl('promote');
    });
});
