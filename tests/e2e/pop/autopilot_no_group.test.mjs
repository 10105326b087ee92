// With QUEEN_AUTOPILOT_DEFAULT_GROUP, autopilot chooses the partitions of consumers without a group, as it does for a named one.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { jobIds, jobQueue } from '../../lib/jobs.mjs';
import { popList } from '../../lib/lists.mjs';
import { Batch, unique, until, useQueen } from '../../lib/queen.mjs';

const POLL = { autopilot: true, wait: true, timeout: 30000 };

describe('autopilot without a group', { concurrency: 4 }, () => {
    const c = useQueen({ env: { QUEEN_AUTOPILOT_DEFAULT_GROUP: 'true' } });
    const KINDS = {
        partitions: { make: async () => unique(), item: () => ({ partition: unique() }) },
        jobs: { make: () => jobQueue(c.queen, []), item: () => ({}) },
    };
    const POPS = {
        'a poll': (queue) => c.queen.pop(queue, POLL),
        'a poll with autoAck': (queue) => c.queen.pop(queue, { ...POLL, autoAck: true }),
        'a poll of a list': (queue) => popList(c.queen, [`${queue}-empty`, queue], POLL),
    };

    for (const [kind, { make, item }] of Object.entries(KINDS)) {
        const add = (queue, count) => c.queen.pushItems(jobIds(count).map((payload) => ({ queue, payload, ...item() })));

        for (const [name, pop] of Object.entries(POPS)) {
            it(`${name} gets more ${kind} while it is quick, and the same fields`, async () => {
                const queue = await make();
                await add(queue, 50);
                await until(async () => { // a stall narrows the batches for a while
                    const { json } = await pop(queue);
                    assert.equal(json.autopilot, undefined);
                    await add(queue, json.messages.length);
                    if (json.leaseId !== '') await new Batch(c.queen, json).complete();
                    return json.partitionsClaimed >= 8;
                }, 'the batches grow');
            });
        }

        it(`ten slow consumers share the ${kind} from the first pop on`, async () => {
            const queue = await make();
            await add(queue, 50);
            const answers = await Promise.all(Array.from({ length: 10 }, () => c.queen.pop(queue, POLL)));
            assert.deepEqual(answers.map(({ json }) => json.messages.length), Array(10).fill(1));
        });
    }
});
