// Batch.ack() for calls in which a completion follows a nack. Such a result also has the field redelivers.
import { Batch } from './queen.mjs';

/* Resolves to the results without that field, which ack_redelivers.test.mjs checks. */
export function ackMixed(batch, marks, extra) {
    async function ackBatch(items, consumerGroup) {
        const { status, headers, text, json } = await batch.queen.ackBatch(items, consumerGroup);
        for (const result of status === 200 ? json : []) delete result.redelivers;
        return { status, headers, text, json };
    }
    return new Batch({ ackBatch }, batch.json).ack(marks, extra);
}
