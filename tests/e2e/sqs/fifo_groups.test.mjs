// Whatever ends the flight of a FIFO message frees its group, however many other groups are in flight.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ageMessages, runSegmentExpiry } from '../../lib/internals/segments.mjs';
import { useSqs } from '../../lib/sqs.mjs';
import { bodies, FIFO, SqsQueue } from '../../lib/sqs_queue.mjs';
import { sleep, until } from '../../lib/wait.mjs';

const c = useSqs();

it('a delete, a change of visibility and retention each free a group', async () => {
    const q = await SqsQueue.create(c.sqs, FIFO), flying = {};
    for (const groups of ['abcdefghij', 'klmnopqrst', 'ABCDEFGHIJ', '0123456789']) await q.send(...groups);
    while (Object.keys(flying).length < 40) for (const message of await q.receive()) flying[message.Body] = message;
    await q.send('a2');
    await sleep(1100); // searches set aside only leases that are older than a second
    assert.deepEqual(await q.receive(), []);

    await q.deleteAll([flying.a]);
    assert.deepEqual(bodies(await q.receive()), ['a2']);
    for (const [group, seconds] of [['b', 0], ['c', 1]]) {
        await q.hide(flying[group], seconds);
        assert.deepEqual(bodies(await q.poll()), [group]);
    }

    await ageMessages(c.instance, q.name, '15 days');
    await q.send('d2');
    const poll = q.poll();
    await until(async () => await runSegmentExpiry(c.instance, q.name) === 0, 'the old messages are deleted');
    assert.deepEqual(bodies(await poll), ['d2']);
    await q.deleteAll([flying.d]);
});
