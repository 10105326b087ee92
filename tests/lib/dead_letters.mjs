// Dead letters for tests.
import { addNumberedLetters } from './internals/letters.mjs';

/* Pushes one message per id and dead-letters each for the group "g". reason: id -> error text. */
export async function deadLetters(queen, queue, ids, { partition, reason = () => 'boom' } = {}) {
    await queen.push(queue, ids, partition);
    for (const id of ids) {
        const batch = await queen.take(queue, [id], { consumerGroup: 'g', subscriptionMode: 'all', batch: 1 });
        await batch.ack([[id, 'dlq', reason(id)]]);
    }
}

/* Inserts dead letters with the payloads 1 to count into a new queue. Later ones failed earlier. */
export async function manyDeadLetters(queen, queue, count) {
    await queen.push(queue, ['first']);
    await (await queen.take(queue, ['first'], { consumerGroup: 'g', subscriptionMode: 'all' })).complete();
    await addNumberedLetters(queen.instance, queue, count);
}

export const upTo = (count) => Array.from({ length: count }, (_, i) => i + 1);
