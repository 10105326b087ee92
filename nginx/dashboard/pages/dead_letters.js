// Dead letters grouped by reason, and the letters of one reason.
import { purge, replayAll, replayOne } from '../actions/dead_letters.js';
import { get } from '../core/api.js';
import { groupName, number } from '../core/format.js';
import { isAdmin, mayWrite } from '../core/session.js';
import { action } from '../ui/dialog.js';
import { exactFilter, listing, queueFilter } from '../ui/listing.js';
import { buttons, heading, link, messageLink, queueLink, time } from '../ui/parts.js';
import { payloadPreview } from '../ui/payload.js';
import { table } from '../ui/table.js';

/** @import {Filter} from '../actions/dead_letters.js' */

/** @param {Filter} filter */
function bulkButtons(filter, suffix = '') {
    if (!filter.queue) return false; // an empty filter would not select the queue with the empty name
    return buttons(mayWrite() && action(`Replay${suffix}`, () => replayAll(filter)), isAdmin() && action(`Purge${suffix}`, () => purge(filter), 'danger'));
}

/** @param {Record<string, string>} query */
export function deadLettersPage(query) {
    return [
        heading('Dead letters', 'Grouped by reason. A replay keeps their order and delivers them to every group of the queue.'),
        listing({
            filters: [queueFilter(query), exactFilter('Group', 'consumerGroup', query), exactFilter('Partition', 'partition', query)],
            async load(filters, page) {
                /** @type {{reasons: Api.Reason[], total: number}} */
                const { reasons, total } = await get('dlq/reasons', { ...filters, ...page });
                const filter = { queue: filters.queue, consumerGroup: filters.consumerGroup || undefined, partition: filters.partition || undefined };
                return {
                    rows: reasons.map((row) => ({ ...row, filter: { ...filter, queue: row.queue, reason: row.reason } })),
                    total,
                    above: total > 1 && bulkButtons(filter, ' all'),
                };
            },
            render: (rows) => table(rows, [
                ['Reason', (row) => link(row.reason, 'reason', row.filter)],
                ['Queue', (row) => queueLink(row.queue)],
                ['Count', (row) => number(row.count), 'figure'],
                ['First', (row) => time(row.firstFailedAt)],
                ['Last', (row) => time(row.lastFailedAt)],
                ['', (row) => bulkButtons(row.filter), 'actions'],
            ]),
            nothing: 'No dead letters found.',
        }),
    ];
}

/** @param {Record<string, string>} query */
export function reasonPage({ queue, reason, consumerGroup, partition }) {
    const filter = { queue, reason, consumerGroup, partition };
    return [
        heading(`Dead letters of ${queue}`, reason, bulkButtons(filter, ' all')),
        listing({
            async load(_, page) {
                const { messages, total } = await get('dlq', { ...filter, ...page, count: true });
                return { rows: /** @type {Api.DeadLetter[]} */ (messages), total };
            },
            render: (rows) => table(rows, [
                ['Message', (row) => messageLink(row.partitionId, row.transactionId)],
                ['Partition', (row) => row.partition],
                ['Group', (row) => groupName(row.consumerGroup)],
                ['Failed', (row) => time(row.failedAt)],
                ['Payload', (row) => payloadPreview(row, 'data')],
                ['', (row) => mayWrite() && action('Replay', () => replayOne(row)), 'actions'],
            ]),
            nothing: 'No dead letters with this reason are left.',
        }),
    ];
}
