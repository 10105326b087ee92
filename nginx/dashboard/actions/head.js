// Remedies for the messages at the head of one partition, for one group.
import { path, post } from '../core/api.js';
import { count, groupName, number } from '../core/format.js';
import { ask, show } from '../ui/dialog.js';
import { el } from '../ui/dom.js';
import { cursorEffects, field, messageLink, notice } from '../ui/parts.js';
import { payloadPreview } from '../ui/payload.js';
import { table } from '../ui/table.js';

const SHOWN_SUSPECTS = 100;
const LEASE_WARNING = 'A consumer may still be working on the leased messages. Its ack will be refused, so they may be processed twice.';

/** @param {string} queue @param {Api.Cursor} cursor */
export async function endLease(queue, { consumerGroup, partition }) {
    const route = path`consumer-groups/${consumerGroup}/queues/${queue}/partitions/${partition}/end-lease`;
    const plan = await post(route, { dryRun: true });
    ask({
        title: `End the lease of ${groupName(consumerGroup)} on ${partition}?`,
        body: [cursorEffects(plan), notice('warn', LEASE_WARNING)],
        confirm: 'End lease',
        danger: true,
        async run() {
            const { ended, redelivered } = await post(route, {});
            return ended ? `Ended the lease. ${count(redelivered, 'message')} will be delivered again.` : 'The lease had already ended.';
        },
    });
}

/** @param {Api.Cursor} cursor @param {string} transactionId of its next message */
export async function deadLetterHead({ partitionId, consumerGroup, pending, leasedUntil }, transactionId) {
    const route = path`messages/${partitionId}/${transactionId}/dlq`;
    const request = { consumerGroup, ...(leasedUntil && { endLease: true }) };
    const plan = await post(route, { ...request, dryRun: true });
    ask({
        title: 'Move 1 message to the dead letters?',
        body: [
            el('p', '', `${groupName(consumerGroup)} skips ${transactionId} and continues with the ${count(pending - 1, 'message')} behind it. `
                + 'You can replay it later.'),
            cursorEffects(plan),
            leasedUntil && notice('warn', `This ends the lease. ${LEASE_WARNING}`),
            field('Reason', 'error', { value: 'Moved by an operator', required: true }),
        ],
        confirm: leasedUntil ? 'End lease and move' : 'Move',
        danger: true,
        async run({ error }) {
            await post(route, { ...request, error });
            return 'Moved 1 message to the dead letters.';
        },
    });
}

/** Lists the last delivery without a lease. @param {string} queue @param {Api.Cursor} cursor @param {number} offset of its head */
export async function showBatch(queue, { partition, partitionId, batchSize }, offset) {
    /** @type {{entries: {records: Api.Fetched[]}[]}} */
    const { entries: [{ records }] } = await post('fetch', { entries: [{ queue, partition, offset }] });
    const suspects = records.filter((record) => record.offset < offset + batchSize).slice(0, SHOWN_SUSPECTS);
    show(`Suspect batch in ${partition}`, [
        suspects.length < batchSize && el('p', 'muted', `The first ${number(suspects.length)} of ${count(batchSize, 'message')}.`),
        table(suspects, [
            ['Message', (row) => messageLink(partitionId, row.transactionId)],
            ['Payload', (row) => payloadPreview(row, 'payload')],
        ]),
    ]);
}
