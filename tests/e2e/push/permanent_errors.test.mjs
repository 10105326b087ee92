// A push repeats an error that may pass, and gives up at once on one that will not.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { WRITES, beforeWrites } from '../../lib/internals/write_hooks.mjs';
import { unique, useQueen } from '../../lib/queen.mjs';

describe('a push that PostgreSQL refuses', () => {
    const c = useQueen({ workers: 1 });

    /* Fails the first tries to store a segment. Resolves to a function that counts all tries. A sequence survives their rollback. */
    async function failTries(t, sqlstate, count) {
        const tries = `public."${unique('tries')}"`;
        await c.instance.psql(`create sequence ${tries}`);
        t.after(await beforeWrites(c.instance, [WRITES.segment],
            `if nextval('${tries}') <= ${count} then raise 'refused by the "test"' using errcode = '${sqlstate}'; end if`));
        return async () => Number(await c.instance.psql(`select last_value from ${tries}`));
    }

    for (const partition of ['known', 'new']) {
        it(`is tried once after a permanent error, in a ${partition} partition`, async (t) => {
            const queue = unique();
            await c.queen.push(queue, ['first'], 'known');
            const tries = await failTries(t, '23514', 1);
            const answer = await c.queen.pushItems([{ queue, partition, transactionId: 'refused', payload: 1 }]);
            assert.equal(await tries(), 1);
            assert.deepEqual([answer.status, answer.json.code, answer.headers['retry-after']], [503, 'not_stored', '1'], answer.text);
            assert.match(answer.json.error, /refused by the "test"/);
            await c.queen.push(queue, ['later'], partition);
            const { json } = await c.queen.pop(queue, { batch: 10, partitions: 2 });
            assert.deepEqual(json.messages.map((message) => message.transactionId).sort(), ['first', 'later']);
        });

        it(`is repeated after a deadlock, in a ${partition} partition`, async (t) => {
            const queue = unique();
            await c.queen.push(queue, ['first'], 'known');
            const tries = await failTries(t, '40P01', 2);
            await c.queen.push(queue, ['repeated'], partition);
            assert.equal(await tries(), 3);
        });
    }
});
