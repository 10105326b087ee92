// A send costs the statements and rows of a push to a native job queue.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { consume, loadCost, LOOK_MS, MESSAGES, timesAtMost, useCountedHosts } from '../../lib/everyday.mjs';
import { SQS_LOOKUP } from '../../lib/internals/sqs_queues.mjs';
import { jobQueue } from '../../lib/jobs.mjs';
import { Sqs } from '../../lib/sqs.mjs';

describe('the cost of a send', () => {
    const c = useCountedHosts(1, { QUEEN_SQS: 'true' });

    it('is one push, which hands the message to a waiting poll', async (t) => {
        const sqs = new Sqs(c.queen), { name, QueueUrl } = await sqs.create(), native = await jobQueue(c.queen, []), rows = [];
        for (const [queue, push] of [[native, () => c.queen.pushItems([{ queue: native, payload: 'm' }])], [name, () => sqs.ok('SendMessage', { QueueUrl, MessageBody: 'm' })]]) {
            await t.test(queue, async (load) => {
                const cost = await loadCost(c, { push, done: consume(load, queue, Array(2).fill({ queen: c.queen, parameters: { batch: 1 } })) });
                const { looks = 0, [SQS_LOOKUP]: finds = 0, ...statements } = cost.statements;
                assert.deepEqual(statements, { pushes: MESSAGES, acks: MESSAGES });
                assert.ok(looks <= timesAtMost(cost.seconds, LOOK_MS) && finds <= timesAtMost(cost.seconds, 500), `${looks} looks and ${finds} finds in ${cost.seconds} s`);
                // A push that meets a look leaves some of its rows to a claim, which must not lower the native total.
                const { pushes, searches = { fetched: 0, written: 0 } } = cost.byKind;
                rows.push(pushes.fetched + pushes.written + (queue === native ? searches.fetched + searches.written : 0));
            });
        }
        t.diagnostic(`${rows[1]} rows, against ${rows[0]}`);
        assert.ok(rows[1] <= 1.2 * rows[0], `${rows[1]} rows, against ${rows[0]}`);
    });
});
