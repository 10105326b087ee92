// Hosts of earlier releases follow the current rule for postponements, once the database has the current functions.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fireTimers, makeTimersDue, timerCount } from '../../lib/internals/timers.mjs';
import { ackOf, HOUR } from '../../lib/jobs.mjs';
import { Queen, unique, until, useQueen } from '../../lib/queen.mjs';
import { importRelease, skipWithout } from '../../lib/release.mjs';

const A = { consumerGroup: 'a', subscriptionMode: 'all', leaseSeconds: HOUR };

for (const release of ['535af11d', 'b02cbabf']) {
    describe(`a host of ${release}`, { skip: skipWithout(release, 'The test of postponements on older hosts') }, () => {
        const c = useQueen({ workers: 1 });

        it('stores postponements, and no other repeats', async (t) => {
            const url = `host=${c.instance.runDir}/postgres user=queen dbname=queen`;
            const old = new Queen(await (await importRelease(release)).startInstance({ workers: 1, env: { QUEEN_DATABASE_URL: url } }));
            t.after(() => { old.close(); return old.instance.stop(); });
            for (const profile of ['none', 'jobs']) {
                const queue = unique(), later = { queue, transactionId: 'x', payload: 1, delaySeconds: HOUR };
                const push = async (more) => (await old.pushItems([{ ...later, ...more }])).json[0].status;
                const transact = async (...acks) => (await old.post('/api/v1/transaction', { operations: [...acks, { type: 'push', ...later }] })).json.reason;
                async function takeFired() {
                    await makeTimersDue(c.instance, queue);
                    await until(() => fireTimers(c.instance).then(async () => await timerCount(c.instance, queue) === 0), 'the timer fires');
                    return old.take(queue, ['x'], A);
                }
                await old.configure(queue, { profile });
                await old.push(queue, ['x']);
                const first = await old.take(queue, ['x'], A);
                assert.deepEqual([await push({ delaySeconds: 0, deliverAt: '2020-01-01' }), await push()], ['duplicate', 'queued']);
                await first.complete();
                const ack = { type: 'ack', ...ackOf((await takeFired()).messages[0], 'completed') };
                assert.deepEqual([await transact(), await transact(ack)], ['duplicate', undefined]);
                await takeFired();
                await old.configure(queue, { postponeByPush: false });
                assert.equal(await push(), 'duplicate');
            }
        });
    });
}
