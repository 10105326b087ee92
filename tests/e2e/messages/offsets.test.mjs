// Every view of a stored message shows the offset at which it is popped.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { deadLetters } from '../../lib/dead_letters.mjs';
import { orphanLetters } from '../../lib/internals/letters.mjs';
import { ackOf, jobQueue, wide } from '../../lib/jobs.mjs';
import { query, unique, useQueen } from '../../lib/queen.mjs';
import { search } from '../../lib/search.mjs';
import { finish } from '../ctl/program.mjs';

const IDS = ['a', 'b', 'c', 'd'];
const offsetsOf = (messages) => Object.fromEntries(messages.map(({ transactionId, offset }) => [transactionId, offset]));

describe('the offset of a message', { concurrency: 3 }, () => {
    const c = useQueen();

    for (const [kind, options] of [['an ordered queue', {}], ['a job queue', { leaseScope: 'message' }]]) {
        it(`is the same in a pop, the listing, its detail, a search and its dead letter, in ${kind}`, async () => {
            const queue = unique(), expected = { a: 0, b: 1, c: 2, d: 3 };
            await c.queen.configure(queue, options);
            await c.queen.push(queue, IDS.slice(0, 2));
            await c.queen.push(queue, IDS.slice(2));
            const { messages } = await c.queen.take(queue, IDS, wide(4));
            assert.deepEqual(offsetsOf(messages), expected);
            assert.deepEqual(offsetsOf((await c.queen.get(`/api/v1/messages${query({ queue })}`)).json.messages), expected);
            for (const { partitionId, transactionId, offset } of messages) {
                assert.equal((await c.queen.get(`/api/v1/messages/${partitionId}/${transactionId}`)).json.offset, offset);
                assert.deepEqual(offsetsOf((await search(c.queen, { queue, transactionId })).messages), { [transactionId]: offset });
            }

            await c.queen.ack(ackOf(messages[3], 'dlq'));
            assert.deepEqual(offsetsOf((await c.queen.dlq({ queue })).json.messages), { d: 3 });
            assert.match((await finish(c, ['dlq', 'list', queue])).out, /^FAILED .* PAYLOAD +OFFSET\n.*\{"t":"d"\} +3\n$/);
        });
    }

    it('is null for a dead letter that an upgrade found without its partition', async () => {
        const queue = unique();
        await deadLetters(c.queen, queue, ['a']);
        await orphanLetters(c.instance, queue);
        assert.deepEqual(offsetsOf((await c.queen.dlq({ queue })).json.messages), { a: null });
        assert.match((await finish(c, ['dlq', 'list', queue])).out, / -\n$/);
    });

    it('is printed for a job, unless the job has not reached the log', async () => {
        const queue = await jobQueue(c.queen, IDS);
        await c.queen.pushItems([{ queue, transactionId: 'later', payload: 1, delaySeconds: 3600 }]);
        assert.match((await finish(c, ['jobs', 'show', queue, 'a'])).out, /^ {2}offset: +0$/m);
        const { out } = await finish(c, ['jobs', 'show', queue, 'later']);
        assert.match(out, /scheduled/);
        assert.doesNotMatch(out, /offset/);
    });
});
