// Trace names, and the events recorded under one of them.
import { get, path } from '../core/api.js';
import { groupName, number } from '../core/format.js';
import { el } from '../ui/dom.js';
import { exactFilter, listing } from '../ui/listing.js';
import { groupLink, heading, link, messageLink, queueLink, time } from '../ui/parts.js';
import { payloadPreview } from '../ui/payload.js';
import { table } from '../ui/table.js';

/** @type {import('../ui/table.js').Column<Api.Trace>[]} */
export const TRACE_COLUMNS = [
    ['Time', (row) => time(row.created_at)],
    ['Event', (row) => row.event_type],
    ['Group', (row) => (row.queue_name ? groupLink(row.queue_name, row.consumer_group) : groupName(row.consumer_group))],
    ['Names', (row) => row.trace_names.map((name) => el('div', '', link(name, 'trace', { name })))],
    ['Data', (row) => payloadPreview(row, 'data', 'Trace data')],
];

export function tracesPage() {
    return [
        heading('Traces', 'A trace name links events across messages and queues.', link('Look up a name', 'trace')),
        listing({
            async load(_, page) {
                const { trace_names: names, total } = await get('traces/names', page);
                return { rows: /** @type {Api.TraceName[]} */ (names), total };
            },
            render: (rows) => table(rows, [
                ['Name', (row) => link(row.trace_name, 'trace', { name: row.trace_name })],
                ['Events', (row) => number(row.trace_count), 'figure'],
                ['Messages', (row) => number(row.message_count), 'figure'],
                ['Last event', (row) => time(row.last_seen), 'figure'],
            ]),
            keyOf: (row) => row.trace_name,
            nothing: 'No consumer has recorded a named trace.',
        }),
    ];
}

/** @param {Record<string, string>} query */
export function tracePage(query) {
    return [
        heading('Trace', 'The events recorded under one name.'),
        listing({
            filters: exactFilter('Name', 'name', query),
            async load({ name }, page) {
                const { traces = [], total } = name ? await get(path`traces/by-name/${name}`, page) : {};
                return { rows: /** @type {Api.NamedTrace[]} */ (traces), total };
            },
            render: (rows) => table(rows, [
                ['Message', (row) => messageLink(row.partition_id, row.transaction_id)],
                ['Queue', (row) => queueLink(row.queue_name)],
                ...TRACE_COLUMNS,
            ]),
            nothing: 'No events found.',
        }),
    ];
}
