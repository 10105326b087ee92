// Lets an age limit delete messages.
import { ageMessages, runSegmentExpiry } from './internals/segments.mjs';
import { until } from './queen.mjs';

/* Deletes all that the queue has stored. Its age limit must be under two days. */
export async function expireAll(instance, queue) {
    await ageMessages(instance, queue, '2 days');
    await until(async () => await runSegmentExpiry(instance, queue) === 0, 'the messages are deleted');
}
