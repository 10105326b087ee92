// Remedies for the messages at the head of one partition, for one group.
import { ApiError, get, path, post } from '../core/api.js';
import { capitalized, count, groupPhrase, number } from '../core/format.js';
import { isAdmin } from '../core/session.js';
import { action, ask, show } from '../ui/dialog.js';
import { el } from '../ui/dom.js';
import { cursorEffects, field, messageLink, notice } from '../ui/parts.js';
import { codeBlock, payload, payloadPreview } from '../ui/payload.js';
import { table } from '../ui/table.js';

const SHOWN_SUSPECTS = 100;
const LEASE_WARNING = 'A consumer may still be working on the leased messages. Its ack will be refused, so they may be processed twice.';

/** The answer's `redelivered` includes the exhausted message. @param {Api.LeaseEnd} answer */
const deliveredAgain = ({ redelivered, exhausted }) => redelivered - (exhausted ? 1 : 0);

/** @param {Api.LeaseEnd} answer */
function describeLoss({ exhausted }) {
    if (!exhausted) return '';
    return `1 message has used up maxDeliveries and ${exhausted.outcome === 'dropped' ? 'is dropped' : 'becomes a dead letter'}.`
        + (exhausted.certain ? '' : ' Only a pop for several messages would still receive it.');
}

/** A job shares the name of its partition with the others, so its id selects it. @param {Api.Cursor | Api.Lease} cursor */
const selector = ({ kind, partition, partitionId }) => (kind === 'job' && partitionId ? partitionId : partition);

/** @param {string} queue @param {Api.Cursor | Api.Lease} cursor */
export async function endLease(queue, cursor) {
    const { consumerGroup, partition, kind } = cursor;
    const route = path`consumer-groups/${consumerGroup}/queues/${queue}/partitions/${selector(cursor)}/end-lease`;
    /** @type {Api.LeaseEnd} */
    const plan = await post(route, { dryRun: true });
    if (!plan.ended) throw new Error('The lease has already ended.');
    ask({
        title: `End the lease of ${groupPhrase(consumerGroup)} on ${kind === 'job' ? 'this job' : partition}?`,
        body: [
            cursorEffects({ skipped: plan.skipped, redelivered: deliveredAgain(plan) }),
            notice('warn', describeLoss(plan) || `${LEASE_WARNING} The lease counts as expired, also for maxDeliveries.`),
        ],
        confirm: 'End lease',
        danger: true,
        async run() {
            /** @type {Api.LeaseEnd} */
            const result = await post(route, {});
            if (!result.ended) return 'The lease had already ended.';
            const again = deliveredAgain(result);
            return ['Ended the lease.', again > 0 && `${count(again, 'message')} will be delivered again.`, describeLoss(result)].filter(Boolean).join(' ');
        },
    });
}

/** A nack leaves the messages before it open, so the one that fails need not be the head. @param {Api.Cursor} cursor */
export const culprit = ({ failing, head }) => failing ?? head;

/** A crash does not tell which message of a batch caused it. @param {Api.Cursor} cursor */
export const suspectBatch = ({ suspects }) => (suspects?.headOnly === false ? suspects : null);

export const UNKNOWN_CAUSE = 'The cause is unknown: the consumer may have failed the whole batch for any of its messages.';

/** The broker records only the first nack of a batch, so a nack of the head does not tell which message has failed.
 * @param {Api.Cursor} cursor */
export function failedAsBatch({ kind, failing, lastError, retriesUsed, batchSize }) {
    return !kind && !failing && batchSize > 1 && (lastError !== null || retriesUsed > 0);
}

/** A filtered group gets no button, because other messages lie between those of its batch.
 * @param {string} queue @param {Api.Cursor} cursor @param {string} [className] */
export function failedBatchButton(queue, cursor, className) {
    const { head, batchSize, filtered } = cursor;
    return head && !filtered && action('Show the batch', () => showBatch(queue, cursor, { from: head.offset, to: head.offset + batchSize - 1 }), className);
}

/** @param {Api.Why} why @returns {Api.Cursor[]} */
export function cursorsOf({ partitions, groups }) {
    return partitions.map((cursor) => ({ ...cursor, filtered: groups.find(({ name }) => name === cursor.consumerGroup)?.filtered }));
}

/** @param {string} queue @param {string} consumerGroup @param {string} partition @returns {Promise<Api.Cursor[]>} */
const diagnose = async (queue, consumerGroup, partition) => cursorsOf(await get(path`resources/queues/${queue}/why`, { consumerGroup, partition, limit: 100 }));

/** @param {Api.Cursor} cursor @param {string} transactionId */
function describeMove({ consumerGroup, kind, pending, failing }, transactionId) {
    const rest = ` and continues with the ${count(pending - 1, 'message')} ${failing ? 'before and behind it, in order' : 'behind it'}`;
    return `${capitalized(groupPhrase(consumerGroup, 'the group '))} skips ${transactionId}${kind ? '' : rest}. You can replay it later.`;
}

/** @param {string} title @param {HTMLElement} block */
const titled = (title, block) => el('div', 'excerpt', el('p', 'muted', title), block);

/** @param {string} queue @param {Api.Cursor} cursor as it is now @param {string} [reason] what the user has entered already */
function askToDeadLetter(queue, cursor, reason) {
    const { partitionId, consumerGroup, batchSize, leasedUntil, lastError } = cursor, message = culprit(cursor);
    if (!message?.transactionId) throw new Error('The message cannot be read.');
    if (leasedUntil && !isAdmin()) throw new Error('A consumer has leased this message meanwhile. Only an admin can end its lease.');
    const { transactionId, offset } = message, batch = failedAsBatch(cursor);
    const ownError = !batch && lastError?.offset === offset && lastError.error;
    const isLeased = offset - (cursor.head?.offset ?? offset) < batchSize;
    ask({
        title: 'Move 1 message to the dead letters?',
        body: [
            batch && notice('warn', `${UNKNOWN_CAUSE} This one is only the first of ${number(batchSize)}.`, failedBatchButton(queue, cursor)),
            el('p', '', describeMove(cursor, transactionId)),
            titled('Payload', payload(message, 'data')),
            cursorEffects({ skipped: 1, redelivered: leasedUntil ? batchSize - Number(isLeased) : 0 }),
            leasedUntil && notice('warn', `This ends the lease. ${LEASE_WARNING}`),
            lastError && (batch || ownError) && titled(batch ? 'Error of the batch' : 'Error', codeBlock(lastError.error)),
            field('Reason', 'error', ownError
                ? { value: reason ?? '', placeholder: "Leave empty to keep the consumer's error" }
                : { value: reason ?? 'Moved by an operator', required: true }),
        ],
        confirm: leasedUntil ? 'End lease and move' : 'Move',
        danger: true,
        async run({ error }) {
            try {
                await post(path`messages/${partitionId}/${transactionId}/dlq?offset=${String(offset)}`,
                    { consumerGroup, error: error || undefined, ...(leasedUntil && { endLease: true }) });
                return 'Moved 1 message to the dead letters.';
            } catch (refusal) {
                if (leasedUntil || !(refusal instanceof ApiError && refusal.status === 409)) throw refusal;
                // A consumer came first, so a new question replaces this one.
                await deadLetterShown(queue, cursor, error);
                return () => {};
            }
        },
    });
}

/** The page may be seconds old, so the counts come from a new look at the cursor.
 * @param {string} queue @param {Api.Cursor} shown @param {string} [reason] */
export async function deadLetterShown(queue, shown, reason) {
    const wanted = culprit(shown);
    const cursor = (await diagnose(queue, shown.consumerGroup, selector(shown)))
        .find((now) => culprit(now)?.offset === wanted?.offset && culprit(now)?.transactionId === wanted?.transactionId);
    if (!cursor) throw new Error('The group has moved past this message, or another one fails now.');
    askToDeadLetter(queue, cursor, reason);
}

/** Takes the message that holds an ordered partition up. @param {string} queue @param {string} consumerGroup @param {Api.GroupPartition} row */
export async function deadLetterIn(queue, consumerGroup, { partition, partitionId }) {
    const cursor = (await diagnose(queue, consumerGroup, partition)).find((entry) => entry.partitionId === partitionId);
    if (!cursor) throw new Error('The group has no pending message here any more.');
    if (suspectBatch(cursor)) throw new Error('Any message of the batch may crash the consumer. Open the partition for its diagnosis.');
    askToDeadLetter(queue, cursor);
}

/** Lists the last delivery without a lease. @param {string} queue @param {Api.Cursor} cursor @param {Pick<Api.Suspects, 'from' | 'to' | 'offsets'>} suspects */
export async function showBatch(queue, { partition, partitionId, batchSize: size }, { from, to, offsets }) {
    const wanted = offsets?.map((offset) => ({ offset, limit: 1 })) ?? [{ offset: from }];
    /** @type {{entries: {records: Api.Fetched[]}[]}} */
    const { entries } = await post('fetch', { entries: wanted.map((entry) => ({ queue, partition, ...entry })) });
    const shown = entries.flatMap(({ records }) => records).filter(({ offset }) => offset <= to).slice(0, SHOWN_SUSPECTS);
    show(`Suspect batch in ${partition}`, [
        shown.length < size && el('p', 'muted', `The first ${number(shown.length)} of ${count(size, 'message')}.`),
        table(shown, [
            ['Message', (row) => messageLink(partitionId, row.transactionId, row.offset)],
            ['Payload', (row) => payloadPreview(row, 'payload')],
        ]),
    ]);
}
