// The schema is dropped and restored under running hosts, so every type and function gets a new id.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { blocked, hold } from '../../lib/hold.mjs';
import { run } from '../../lib/instance.mjs';
import { lockPartitionsSql } from '../../lib/internals/log_locks.mjs';
import { startPooledHost } from '../../lib/pooled_host.mjs';
import { postgresBin } from '../../lib/postgres.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';

const direct = useQueen({ workers: 1, env: { QUEEN_PUSH_CONNECTIONS: '2' } });

/** Stores a message through each lane and program that does so. @param {import('../../lib/queen.mjs').Queen} queen */
async function storeInEveryWay(queen) {
    const queue = unique(), item = (/** @type {string} */ id) => ({ queue, transactionId: id, payload: { t: id } });
    const consume = async (/** @type {string} */ id) => (await queen.take(queue, [id], {}, { waitMs: 60000 })).complete();
    await queen.push(queue, ['pushed']);
    await consume('pushed');
    const committed = await queen.post('/api/v1/transaction', { operations: [{ type: 'push', ...item('committed') }] });
    assert.equal(committed.json.success, true, committed.text);
    await consume('committed');
    await queen.pushItems([{ ...item('delayed'), delaySeconds: 0.001 }]);
    await consume('delayed');
    await queen.post('/api/v1/system/maintenance', { enabled: true });
    assert.equal((await queen.pushItems([item('spooled')])).json[0].status, 'buffered');
    await queen.post('/api/v1/system/maintenance', { enabled: false });
    await consume('spooled');
}

/** Makes both connections of the direct host's push lane prepare the statement of a push. */
async function pushOnTwoConnections() {
    const queues = [unique(), unique()], pushes = [];
    for (const queue of queues) await direct.queen.push(queue, ['first']);
    const release = await hold(direct.instance, lockPartitionsSql(undefined, { mode: 'no key update' }));
    try {
        for (const queue of queues) {
            pushes.push(direct.queen.push(queue, ['second']));
            await blocked(direct.instance, pushes.length);
        }
    } finally {
        await release();
    }
    await Promise.all(pushes);
}

it('both hosts go on storing after pg_restore --clean', async (t) => {
    const pooled = await startPooledHost(direct.instance, 'transaction');
    t.after(pooled.stop);
    const database = ['-d', `host=${direct.instance.runDir}/postgres user=queen dbname=queen`];
    const archive = `${direct.instance.runDir}/queen.dump`;
    await storeInEveryWay(direct.queen);
    await storeInEveryWay(pooled.queen);
    await run(`${postgresBin}/pg_dump`, [...database, '--format=custom', '--file', archive]);
    await pushOnTwoConnections();
    // The restore can lose a deadlock against a keeper.
    await until(() => run(`${postgresBin}/pg_restore`, [...database, '--clean', '--single-transaction', archive])
        .then(() => true, (error) => assert.match(error.message, /deadlock/)), 'the schema is restored', 120000);
    await storeInEveryWay(direct.queen);
    await storeInEveryWay(pooled.queen);
});
