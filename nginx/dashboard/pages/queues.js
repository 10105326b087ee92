// The list of queues.
import { createQueue } from '../actions/options.js';
import { pushMessage } from '../actions/queue.js';
import { get } from '../core/api.js';
import { duration, limitTexts, number } from '../core/format.js';
import { mayWrite } from '../core/session.js';
import { action } from '../ui/dialog.js';
import { el } from '../ui/dom.js';
import { listing, searchAndSort } from '../ui/listing.js';
import { badge, button, deadLetterLink, heading, queueLink } from '../ui/parts.js';
import { table } from '../ui/table.js';

/** @param {string} [queue] */
export const pushButton = (queue) => mayWrite() && button('Push a test message', () => pushMessage(queue), 'primary');

/** @param {Api.QueueRow[]} queues */
export function queueTable(queues) {
    return table(queues, [
        ['Queue', (row) => [queueLink(row.name), row.paused && [' ', badge('paused')], limitTexts(row).flatMap((text) => [' ', el('span', 'badge', text)])]],
        ['Pending', (row) => number(row.messages.pending), 'figure'],
        ['Oldest pending', (row) => duration(row.messages.pending > 0 ? row.oldestSeconds : null), 'figure'],
        ['Leased', (row) => number(row.messages.processing), 'figure'],
        ['Dead letters', (row) => deadLetterLink(row.messages.deadLetter, { queue: row.name }), 'figure'],
        ['Stored', (row) => number(row.messages.total), 'figure'],
        ['Partitions', (row) => number(row.partitions), 'figure'],
    ]);
}

/** @param {Record<string, string>} query */
export function queuesPage(query) {
    return [
        heading('Queues', 'A message is pending until the slowest group has acknowledged it.',
            mayWrite() && action('Create a queue', createQueue), pushButton()),
        listing({
            filters: searchAndSort(query),
            async load(filters, page) {
                const { queues, total } = await get('resources/queues', { ...filters, ...page, count: true });
                return { rows: queues, total };
            },
            render: queueTable,
            nothing: 'No queues found.',
            live: true,
        }),
    ];
}
