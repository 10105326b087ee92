// Key/value namespaces, and the entries of one of them.
import { deleteEntry, editEntry } from '../actions/entry.js';
import { get, post } from '../core/api.js';
import { number } from '../core/format.js';
import { jsonText } from '../core/json.js';
import { mayWrite } from '../core/session.js';
import { action } from '../ui/dialog.js';
import { listing } from '../ui/listing.js';
import { badge, buttons, field, heading, link, time } from '../ui/parts.js';
import { payloadPreview } from '../ui/payload.js';
import { table } from '../ui/table.js';

/** @param {Record<string, string>} query */
export function kvPage(query) {
    return [
        heading('Key/value', 'State that applications keep beside their queues.'),
        listing({
            filters: field('Search', 'search', { type: 'search', value: query.search ?? '' }),
            async load({ search }, { limit, offset }) {
                /** @type {{namespaces: {namespace: string, keys: number}[]}} */
                const { namespaces } = await get('resources/kv/namespaces');
                const found = namespaces.filter(({ namespace }) => namespace.toLowerCase().includes(search.toLowerCase()));
                return { rows: found.slice(offset, offset + limit), total: found.length };
            },
            render: (rows) => table(rows, [
                ['Namespace', ({ namespace }) => link(namespace, 'namespace', { namespace })],
                ['Keys', ({ keys }) => number(keys), 'figure'],
            ]),
            nothing: 'No namespaces found.',
        }),
    ];
}

/** @param {Record<string, string>} query */
export function namespacePage({ namespace, prefix = '' }) {
    return [
        heading(namespace, 'Key/value namespace'),
        listing({
            filters: field('Key starts with', 'prefix', { type: 'search', value: prefix }),
            /** @returns {Promise<{rows: Api.Entry[]}>} */
            load: (filters, { limit }, after) => post('resources/kv/list', { namespace, ...filters, limit, after }),
            render: (rows) => table(rows, [
                ['Key', (row) => row.key],
                ['Value', (row) => payloadPreview(row, 'value', 'Value')],
                ['Version', (row) => jsonText(row, 'version'), 'figure'],
                ['Updated', (row) => time(row.updatedAt)],
                ['Expires', (row) => (row.expired ? badge('expired') : time(row.expiresAt) ?? 'Never')],
                ['', (row) => mayWrite() && !row.expired && buttons(
                    action('Edit', () => editEntry(namespace, row.key)),
                    action('Delete', () => deleteEntry(namespace, row), 'danger')), 'actions'],
            ]),
            nothing: 'No entries found.',
        }),
    ];
}
