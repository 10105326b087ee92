// The list of queues.
import { createQueue } from '../actions/options.js';
import { pushMessage } from '../actions/queue.js';
import { get } from '../core/api.js';
import { flowMeter, SECOND_LOOK_MS } from '../core/flow.js';
import { bytes, duration, leasesText, limitTexts, NONE, number } from '../core/format.js';
import { mayWrite } from '../core/session.js';
import { action } from '../ui/dialog.js';
import { el } from '../ui/dom.js';
import { listing, searchAndSort } from '../ui/listing.js';
import { badge, button, countLink, deadLetterLink, heading, noWorkerBadge, queueLink } from '../ui/parts.js';
import { table } from '../ui/table.js';

/** @param {string} [queue] */
export const pushButton = (queue) => mayWrite() && button('Push a test message', () => pushMessage(queue), 'primary');

/** Gives a function that takes each new answer, and adds to its rows the flow since the earlier ones. */
export function rowsWithFlow() {
    /** @type {Map<string, ReturnType<typeof flowMeter>>} */
    let meters = new Map();
    return (/** @type {Api.QueueList} */ { queues, timestamp }) => {
        const earlier = meters;
        meters = new Map();
        return queues.map((row) => {
            const meter = earlier.get(row.id) ?? flowMeter();
            meters.set(row.id, meter);
            return { ...row, ...meter({ ...row, timestamp, pending: row.messages.pending }) };
        });
    };
}

/** @param {(Api.QueueRow & import('../core/flow.js').Flow)[]} queues */
export function queueTable(queues) {
    return table(queues, [
        ['Queue', (row) => [queueLink(row.name), noWorkerBadge(row.name, row), row.paused && [' ', badge('paused')], limitTexts(row).flatMap((text) => [' ', el('span', 'badge', text)])]],
        ['In / s', (row) => number(row.inRate), 'figure'],
        ['Out / s', (row) => number(row.outRate), 'figure'],
        ['Pending', (row) => countLink(row.messages.pending, 'queue', { queue: row.name }), 'figure'],
        ['Gone in', (row) => row.goneIn, 'figure'],
        ['Oldest', (row) => duration(row.messages.pending > 0 ? row.oldestSeconds : null), 'figure'],
        ['Leases (oldest)', (row) => countLink(row.leases, 'queue', { queue: row.name, state: 'running' }, leasesText(row.leases, row.oldestLeaseSeconds)), 'figure'],
        ['Waiting polls', (row) => number(row.waitingPolls), 'figure'],
        ['Dead letters', (row) => deadLetterLink(row.messages.deadLetter, { queue: row.name }), 'figure'],
        ['Stored', (row) => countLink(row.messages.total, 'messages', { queue: row.name }), 'figure'],
        ['Partitions', (row) => number(row.partitions), 'figure'],
        ['Size', (row) => (row.retainedBytes > 0 ? bytes(row.retainedBytes) : NONE), 'figure'],
    ]);
}

/** @param {Record<string, string>} query */
export function queuesPage(query) {
    const withFlow = rowsWithFlow();
    return [
        heading('Queues', 'A message is pending until the slowest group has acknowledged it. Out counts it once for each group.',
            mayWrite() && action('Create a queue', createQueue), pushButton()),
        listing({
            filters: searchAndSort(query, { bytes: 'Largest' }),
            async load(filters, page) {
                const list = await get('resources/queues', { ...filters, ...page, count: true });
                return { rows: withFlow(list), total: list.total };
            },
            render: queueTable,
            keyOf: (row) => row.id,
            nothing: 'No queues found.',
            live: true,
            firstPauseMs: SECOND_LOOK_MS,
        }),
    ];
}
