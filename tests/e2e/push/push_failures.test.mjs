// Pushes when the way to PostgreSQL breaks, before or after the commit: each message is stored once, in its place,
// and answered with its own id.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { useFarHost } from '../../lib/far_host.mjs';
import { WRITES, beforeWrites } from '../../lib/internals/write_hooks.mjs';
import { Batch, unique, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';

describe('pushes over connections that break', () => {
    const near = useQueen({ workers: 1 });
    const far = useFarHost(near, { workers: 1 });

    // push_vouched stores into partitions that the host knows, push into all others.
    for (const [statement, dedupWindowSeconds] of [['push_vouched', 3600], ['push', 3600], ['push', 0], ['push_vouched', 0]])
        for (const when of ['before', 'after'])
            it(`${statement}, cut ${when} the commit, window ${dedupWindowSeconds}`, async () => {
                const queue = unique();
                await far.queen.configure(queue, { dedupWindowSeconds });
                const stored = statement === 'push_vouched' ? await far.queen.push(queue, ['a', 'b']) : [];
                far.relay.cut(statement, when);
                stored.push(...await far.queen.push(queue, ['c', 'd']));
                assert.equal(far.relay.hits, 1);
                stored.push(...await far.queen.push(queue, ['e']));
                const batch = await near.queen.take(queue, stored.map((r) => r.transaction_id));
                assert.deepEqual(batch.messages.map((m) => m.id), stored.map((r) => r.message_id));
            });

    // A lease that nobody was told of is handed back; it would run out after five minutes.
    for (const [statement, when, by, pusher] of [['push_lease', 'after', 'the push', () => far.queen], ['push_lease', 'during', 'the push later', () => far.queen],
        ['ready', 'after', 'its claim', () => near.queen]])
        it(`a poll whose lease was committed by ${by} and its answer lost gets the message all the same`, async (t) => {
            const queue = unique();
            if (when === 'during') {
                t.after(await beforeWrites(near.instance, [WRITES.segment], 'perform pg_sleep(0.4)')); // the push outlasts its connection
            }
            await far.queen.push(queue, ['first']);
            await (await far.queen.take(queue, ['first'])).complete();
            far.relay.cut(statement, when);
            for (let n = 0; far.relay.hits === 0; n++) {
                assert.ok(n < 200, `no ${statement}`);
                const poll = far.queen.pop(queue, { wait: true, timeout: 30000 });
                await quiet(far.instance, near.instance);
                await pusher().push(queue, [`a${n}`]);
                const answer = await poll;
                assert.equal(answer.status, 200, 'nothing within 30 s');
                assert.deepEqual(answer.json.messages.map((m) => m.transactionId), [`a${n}`]);
                await new Batch(far.queen, answer.json).complete();
            }
        });

    it('a duplicate is answered with the id of its original, also when reading that is cut', async () => {
        const queue = unique();
        const [original] = await far.queen.push(queue, ['a']);
        far.relay.cut('originals', 'before');
        const { json } = await far.queen.pushItems([{ queue, transactionId: 'a', payload: 1 }]);
        assert.equal(far.relay.hits, 1);
        assert.deepEqual([json[0].status, json[0].message_id], ['duplicate', original.message_id]);
    });
});
