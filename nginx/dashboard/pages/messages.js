// Stored messages, newest first.
import { get } from '../core/api.js';
import { offsetText } from '../core/format.js';
import { jobOrMessageLink } from '../ui/job_parts.js';
import { exactFilter, listing, queueFilter } from '../ui/listing.js';
import { badge, choice, field, heading, queueLink, time } from '../ui/parts.js';
import { payloadPreview } from '../ui/payload.js';
import { table } from '../ui/table.js';

const STATUSES = {
    '': 'Any', pending: 'Pending', processing: 'Processing', retrying: 'Retrying', completed: 'Completed',
    cancelled: 'Cancelled', skipped: 'Skipped', dead_letter: 'Dead letter',
};

/** @param {Record<string, string>} query */
export function messagesPage(query) {
    return [
        heading('Messages', 'Newest first. Looking at a message does not lease or consume it.'),
        listing({
            filters: [
                queueFilter(query),
                exactFilter('Partition', 'partition', query),
                field('Go to offset', 'toOffset', { type: 'search', inputMode: 'numeric', value: query.toOffset ?? '', placeholder: 'In one partition' }),
                choice('Status', 'status', STATUSES, query.status),
                field('Pushed before', 'to', { type: 'datetime-local', value: query.to ?? '' }),
            ],
            async load({ to, ...filters }, page, newest) {
                filters.toOffset = filters.toOffset.trim();
                if (filters.toOffset && !(filters.queue && filters.partition)) throw new Error('To go to an offset, enter a queue and a partition.');
                // Without `from`, the API lists the last hour only.
                const { messages } = await get('messages', { ...filters, ...page, from: new Date(0).toISOString(), to: newest ?? to });
                return { rows: /** @type {Api.Message[]} */ (messages), newest: messages[0]?.createdAt };
            },
            render: (rows) => table(rows, [
                ['Message', jobOrMessageLink],
                ['Queue', (row) => queueLink(row.queue)],
                ['Partition', (row) => row.partition],
                ['Offset', (row) => offsetText(row.offset), 'figure'],
                ['Status', (row) => badge(row.status)],
                ['Pushed', (row) => time(row.createdAt)],
                ['Payload', (row) => (row.payloadAvailable ? payloadPreview(row, 'data') : 'Not available')],
            ]),
            nothing: 'No messages found.',
        }),
    ];
}
