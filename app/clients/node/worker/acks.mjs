// Tells the broker the outcomes of jobs.
import { errorText, hasStatus, requestFailure } from '../errors.mjs';
import { notStored } from '../execution/attempt.mjs';
import { backoffMs } from '../http/broker.mjs';

const MAX_ERROR_LENGTH = 8000;

/**
 * @typedef {import('../types.mjs').Delivery & { partition: string, partitionId: string, leaseExpiries?: number }} Message
 * @typedef {{ transactionId: string, partitionId: string, leaseId: string, status: string, error?: string, delaySeconds?: number, result?: unknown }} Ack
 * @typedef {{ results: { success: boolean, error?: string, leaseReleased?: boolean }[], next?: { messages: Message[] } | null }} AckAnswer
 */

/** @type {(message: Message, outcome: import('../execution/attempt.mjs').Outcome) => Ack} */
export function ackOf(
    { transactionId, partitionId, leaseId },
    { status, resultJson, thrown, delaySeconds },
) {
    // The Buffer replaces half a surrogate pair. PostgreSQL can store neither that nor NUL.
    const error = ['failed', 'dlq'].includes(status)
        ? Buffer.from(errorText(thrown).slice(0, MAX_ERROR_LENGTH)).toString().replaceAll('\0', ' ')
        : undefined;
    return {
        transactionId,
        partitionId,
        leaseId,
        status,
        error,
        delaySeconds,
        result: resultJson && JSON.parse(resultJson),
    };
}

/**
 * Never rejects.
 * @param {import('../http/broker.mjs').Broker} broker
 * @param {{ consumerGroup: string, acknowledgments: Ack[], next?: object }} request
 * @param {Message[]} messages one for each ack
 * @param {() => boolean} mayRepeat called after each failure
 * @returns {Promise<AckAnswer>}
 */
export async function sendAcks(
    broker,
    { consumerGroup, acknowledgments, next },
    messages,
    mayRepeat,
) {
    for (let failures = 0; ; failures++) {
        try {
            // A repeat asks for no jobs: those of each lost answer have to wait for the end of their lease.
            const answer = await broker.request('POST', 'ack/batch', {
                consumerGroup,
                acknowledgments,
                next: failures === 0 ? next : undefined,
            });
            return answer.results ? answer : { results: [...answer] };
        } catch (error) {
            if (
                hasStatus(error, 400, 413) &&
                acknowledgments.some(({ result }) => result !== undefined)
            ) {
                // A result is too large or too deep. Single acks find it.
                const alone = acknowledgments.length === 1,
                    results = [];
                if (alone) broker.warn(notStored('result', messages[0], error));
                for (const [i, ack] of acknowledgments.entries()) {
                    const single = {
                        consumerGroup,
                        acknowledgments: [alone ? { ...ack, result: undefined } : ack],
                    };
                    results.push(
                        ...(await sendAcks(broker, single, [messages[i]], mayRepeat)).results,
                    );
                }
                return { results };
            }
            if (!mayRepeat())
                return {
                    results: acknowledgments.map(() => ({
                        success: false,
                        error: requestFailure(error),
                    })),
                };
            if (failures === 0)
                broker.warn(`The worker cannot ack, and will try again: ${requestFailure(error)}`);
            await broker.pause(backoffMs(failures));
        }
    }
}
