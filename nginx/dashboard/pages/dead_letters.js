// Dead letters grouped by cause or by exact reason, and the letters of one such group.
import { purge, replayAll, replayOne } from '../actions/dead_letters.js';
import { get } from '../core/api.js';
import { number, offsetText } from '../core/format.js';
import { isAdmin, mayWrite } from '../core/session.js';
import { action } from '../ui/dialog.js';
import { el } from '../ui/dom.js';
import { jobOrMessageLink } from '../ui/job_parts.js';
import { exactFilter, groupFilter, listing, queueFilter } from '../ui/listing.js';
import { buttons, choice, groupLink, heading, link, queueLink, time } from '../ui/parts.js';
import { payloadPreview, textPreview } from '../ui/payload.js';
import { table } from '../ui/table.js';

/** @import {Filter} from '../actions/dead_letters.js' */

/** @param {Filter} filter */
function bulkButtons(filter, suffix = '') {
    if (!filter.queue) return false; // an empty filter would not select the queue with the empty name
    return buttons(mayWrite() && action(`Replay${suffix}`, () => replayAll(filter)), isAdmin() && action(`Purge${suffix}`, () => purge(filter), 'danger'));
}

/** A cause with one variant is shown and selected as that reason, which has an index. Other causes may share a reason that was cut, or whose text follows on a later line.
 * @param {Api.Reason} row */
const selector = ({ reason, cause, variants }) => (!cause || (variants === 1 && reason.length < 100 && !/Traceback \(most|[:[{]$|^\(no reason\)$/.test(reason)) ? { reason } : { cause });

/** @param {Api.Reason & {filter: Filter}} row */
function reasonCell({ reason, variants = 1, filter }) {
    return [link(filter.cause ?? reason, 'reason', filter), variants > 1 && el('p', 'muted', `${number(variants)} variants, such as: ${reason}`)];
}

/** @param {Record<string, string>} query */
export function deadLettersPage(query) {
    return [
        heading('Dead letters', 'Grouped by reason. A replay returns each to the group that failed it, under its id.'),
        listing({
            filters: [queueFilter(query), groupFilter(query), exactFilter('Partition', 'partition', query),
                choice('Ids and numbers', 'groupBy', { cause: 'Ignore them', reason: 'Tell them apart' }, query.groupBy)],
            async load(filters, page) {
                /** @type {{reasons: Api.Reason[], total: number}} */
                const { reasons, total } = await get('dlq/reasons', { ...filters, ...page });
                const filter = { queue: filters.queue, consumerGroup: filters.consumerGroup || undefined, partition: filters.partition || undefined };
                return {
                    rows: reasons.map((row) => ({ ...row, filter: { ...filter, queue: row.queue, ...selector(row) } })),
                    total,
                    above: total > 1 && bulkButtons(filter, ' all'),
                };
            },
            render: (rows) => table(rows, [
                ['Reason', reasonCell],
                ['Queue', (row) => queueLink(row.queue)],
                ['Count', (row) => link(number(row.count), 'reason', row.filter), 'figure'],
                ['First', (row) => time(row.firstFailedAt)],
                ['Last', (row) => time(row.lastFailedAt)],
                ['', (row) => bulkButtons(row.filter), 'actions'],
            ]),
            keyOf: (row) => [row.queue, row.cause ?? row.reason],
            nothing: 'No dead letters found.',
        }),
    ];
}

/** @param {Record<string, string>} query */
export function reasonPage({ queue, reason, cause, consumerGroup, partition }) {
    const filter = { queue, reason, cause, consumerGroup, partition };
    const actions = el('div', { hidden: true }, bulkButtons(filter, ' all'));
    return [
        heading(`Dead letters of ${queue}`, cause ?? reason, actions),
        listing({
            async load(_, page, to) {
                const { messages, total } = await get('dlq', { ...filter, ...page, to, count: true });
                actions.hidden = total === 0;
                return { rows: /** @type {Api.DeadLetter[]} */ (messages), total, newest: messages[0]?.failedAt };
            },
            render: (rows) => table(rows, [
                ['Message', jobOrMessageLink],
                ['Partition', (row) => row.partition],
                ['Offset', (row) => offsetText(row.offset), 'figure'],
                ['Group', (row) => groupLink(row.queue, row.consumerGroup)],
                ['Failed', (row) => time(row.failedAt)],
                ['Error', (row) => row.errorMessage && textPreview(row.errorMessage, 'Error')],
                ['Payload', (row) => payloadPreview(row, 'data')],
                ['', (row) => mayWrite() && row.payloadAvailable !== false && action('Replay', () => replayOne(row)), 'actions'],
            ]),
            nothing: 'No dead letters with this reason are left.',
        }),
    ];
}
