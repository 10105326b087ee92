// Makes the messages of one queue old.
import { ageMessages, runSegmentExpiry } from './internals/segments.mjs';
import { runHashPurge } from './internals/txns.mjs';
import { until } from './wait.mjs';

export { expireLeases } from './internals/cursors.mjs';

/* Everything stored so far becomes a week older, and the keeper's purge removes its hashes. */
export async function makeOld(instance, queue) {
    await ageMessages(instance, queue, '7 days');
    await until(async () => await runHashPurge(instance, queue) === 0, 'the hashes are purged');
}

/* Retention deletes what makeOld() has aged. */
export async function deleteOld({ instance, queen }, queue, options = {}) {
    await queen.configure(queue, { ...options, retentionEnabled: true, retentionSeconds: 86400 });
    await until(async () => await runSegmentExpiry(instance, queue) === 0, 'the old segments are deleted');
}
