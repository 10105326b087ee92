// Tells the broker the outcomes of jobs.
import { errorText, hasStatus, requestFailure } from '../errors.mjs';
import { notStored } from '../execution/attempt.mjs';
import { backoffMs } from '../http/broker.mjs';

/**
 * @import { Outcome } from '../execution/attempt.mjs'
 * @import { Broker } from '../http/broker.mjs'
 * @import { Delivery } from '../types.mjs'
 */

const MAX_ERROR_LENGTH = 8000;
/** The error of an ack that the broker had not finished at its request's deadline. */
const UNFINISHED = /^(timeout|outcome_unknown):/;

/**
 * @typedef {Delivery & { partition: string, partitionId: string, leaseExpiries?: number }} Message
 *
 * @typedef {object} Ack
 * @property {string} transactionId
 * @property {string} partitionId
 * @property {number} offset
 * @property {string} leaseId
 * @property {string} status
 * @property {string} [error]
 * @property {number} [delaySeconds]
 * @property {unknown} [result]
 * @property {boolean} [unstarted] the handler was not called, so this was no attempt
 *
 * @typedef {{ consumerGroup: string, acknowledgments: Ack[], next?: object }} AckRequest
 * @typedef {{ success: boolean, error?: string, leaseReleased?: boolean }} AckResult
 * @typedef {{ results: AckResult[], next?: { messages: Message[] } | null }} AckAnswer
 */

/**
 * @param {Message} message
 * @param {Outcome} outcome
 * @returns {Ack}
 */
export function ackOf(message, { status, resultJson, thrown, delaySeconds }) {
    const hasFailed = status === 'failed' || status === 'dlq';
    return {
        transactionId: message.transactionId,
        partitionId: message.partitionId,
        offset: message.offset,
        leaseId: message.leaseId,
        status,
        error: hasFailed ? storableText(thrown) : undefined,
        delaySeconds,
        result: resultJson && JSON.parse(resultJson),
    };
}

/**
 * PostgreSQL can store neither NUL nor half a surrogate pair, which the Buffer replaces.
 * @param {unknown} thrown
 */
function storableText(thrown) {
    const text = errorText(thrown).slice(0, MAX_ERROR_LENGTH);
    return Buffer.from(text).toString().replaceAll('\0', ' ');
}

/**
 * Never rejects.
 * @param {Broker} broker
 * @param {AckRequest} request
 * @param {Message[]} messages one for each ack
 * @param {() => boolean} mayRepeat called after each failure
 * @returns {Promise<AckAnswer>}
 */
export async function sendAcks(broker, request, messages, mayRepeat) {
    const answer = await sendUntilAnswered(broker, request, messages, mayRepeat);
    const { results } = answer;
    for (let failures = 0; ; failures++) {
        const open = [...results.keys()].filter((i) => UNFINISHED.test(results[i].error ?? ''));
        if (open.length === 0 || !mayRepeat()) return answer;
        if (failures === 0) warnOfRepeat(broker, results[open[0]].error);
        await broker.pause(backoffMs(failures));
        const rest = {
            consumerGroup: request.consumerGroup,
            acknowledgments: open.map((i) => request.acknowledgments[i]),
        };
        const restMessages = open.map((i) => messages[i]);
        const again = await sendUntilAnswered(broker, rest, restMessages, mayRepeat);
        for (const [at, i] of open.entries()) results[i] = again.results[at];
    }
}

/**
 * @param {Broker} broker
 * @param {string} [reason]
 */
function warnOfRepeat(broker, reason) {
    broker.warn(`The worker cannot ack, and will try again: ${reason}`);
}

/**
 * @param {Broker} broker
 * @param {AckRequest} request
 * @param {Message[]} messages
 * @param {() => boolean} mayRepeat
 * @returns {Promise<AckAnswer>}
 */
async function sendUntilAnswered(broker, request, messages, mayRepeat) {
    const { acknowledgments } = request;
    for (let failures = 0; ; failures++) {
        try {
            // A repeat asks for no jobs. Those in a lost answer wait for the end of their lease.
            const body = failures === 0 ? request : { ...request, next: undefined };
            // The results were checked for losses when their handlers ended.
            const answer = await broker.request('POST', 'ack/batch', JSON.stringify(body));
            return answer.results ? answer : { results: [...answer] };
        } catch (error) {
            const hasResults = acknowledgments.some(({ result }) => result !== undefined);
            if (hasResults && hasStatus(error, 400, 413)) {
                if (messages.length === 1) broker.warn(notStored('result', messages[0], error));
                return sendWithoutBadResults(broker, request, messages, mayRepeat);
            }
            const reason = requestFailure(error);
            if (!mayRepeat()) {
                return { results: acknowledgments.map(() => ({ success: false, error: reason })) };
            }
            if (failures === 0) warnOfRepeat(broker, reason);
            await broker.pause(backoffMs(failures));
        }
    }
}

/**
 * A result was too large or too deep. Single acks find it, and its ack is then sent without it.
 * @param {Broker} broker
 * @param {AckRequest} refused
 * @param {Message[]} messages
 * @param {() => boolean} mayRepeat
 * @returns {Promise<AckAnswer>}
 */
async function sendWithoutBadResults(broker, refused, messages, mayRepeat) {
    const wasAlone = messages.length === 1;
    const results = [];
    for (const [i, ack] of refused.acknowledgments.entries()) {
        const single = {
            consumerGroup: refused.consumerGroup,
            acknowledgments: [wasAlone ? { ...ack, result: undefined } : ack],
        };
        const answer = await sendUntilAnswered(broker, single, [messages[i]], mayRepeat);
        results.push(...answer.results);
    }
    return { results };
}
