// Consumer groups and their lag, one row for each queue of a group.
import { removeGroup, seek, setGroupPaused } from '../actions/group.js';
import { get } from '../core/api.js';
import { duration, isReaderGroup, localTime, number } from '../core/format.js';
import { isAdmin, mayWrite } from '../core/session.js';
import { action } from '../ui/dialog.js';
import { el } from '../ui/dom.js';
import { listing, searchAndSort } from '../ui/listing.js';
import { badge, buttons, countLink, filterMark, groupLink, heading, noWorkerBadge, queueLink, readerLink } from '../ui/parts.js';
import { table } from '../ui/table.js';

/** @type {import('../ui/table.js').Column<Api.Group>} */
const PARTITIONS_BEHIND = ['Partitions behind', (row) => number(row.partitionsWithLag), 'figure'];

/** @type {import('../ui/table.js').Column<Api.Group>} */
const EXPIRED_UNREAD = ['Expired unread', ({ expiredUnread, lastExpiredAt }) => (lastExpiredAt
    ? el('span', { className: 'alarming', title: `Last at ${localTime(lastExpiredAt)}` }, number(expiredUnread))
    : '0'), 'figure'];

/** @param {Record<string, string>} query */
export function groupListing(query, ordered = true) {
    return listing({
        filters: searchAndSort(query),
        async load(filters, page) {
            const { groups, total } = await get('consumer-groups', { queue: query.queue, ...filters, ...page, count: true });
            return { rows: /** @type {Api.Group[]} */ (groups), total };
        },
        render: (rows) => table(rows, [
            ['Group', (row) => [groupLink(row.queueName, row.name),
                row.paused && [' ', badge('paused')], row.queuePaused && [' ', badge('queue_paused')],
                (row.awaitsFirstPop || row.notSubscribed) && [' ', badge('no_pop_yet')], row.ownOptions && [' ', badge('own_options')],
                filterMark(row)]],
            ['Queue', (row) => [queueLink(row.queueName), noWorkerBadge(row.queueName, row)]],
            ['Pending', (row) => countLink(row.totalLag ?? 0, 'queue', { queue: row.queueName, consumerGroup: row.name }), 'figure'],
            ['Oldest pending', (row) => duration(row.totalLag ? row.maxTimeLag : null), 'figure'],
            ...(ordered ? [PARTITIONS_BEHIND] : []),
            ...(rows.some((row) => row.expiredUnread) ? [EXPIRED_UNREAD] : []),
            ['', (row) => buttons(
                readerLink(row),
                mayWrite() && action(row.paused ? 'Resume' : 'Pause', () => setGroupPaused(row.queueName, row.name, !row.paused)),
                mayWrite() && action('Seek', () => seek(row.queueName, row.name)),
                isAdmin() && !isReaderGroup(row.name) && action('Remove', () => removeGroup(row.queueName, row.name), 'danger')), 'actions'],
        ]),
        keyOf: (row) => [row.queueName, row.name],
        nothing: 'No groups found. A group appears with its first pop.',
        live: true,
    });
}

/** @param {Record<string, string>} query */
export function groupsPage(query) {
    return [heading('Consumer groups', 'Each group reads a queue at its own position. Seek to skip messages or read them again.'), groupListing(query)];
}
