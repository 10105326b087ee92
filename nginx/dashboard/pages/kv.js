// Key/value namespaces, and the entries of one of them.
import { deleteEntry, editEntry } from '../actions/entry.js';
import { get, path, post } from '../core/api.js';
import { number } from '../core/format.js';
import { grantsFor, isGranted } from '../core/grants.js';
import { jsonText } from '../core/json.js';
import { mayWrite, session } from '../core/session.js';
import { action } from '../ui/dialog.js';
import { fill } from '../ui/dom.js';
import { listing } from '../ui/listing.js';
import { badge, buttons, empty, field, heading, link, time } from '../ui/parts.js';
import { payloadPreview } from '../ui/payload.js';
import { table } from '../ui/table.js';
import { grantCard } from './grants.js';

/** @param {Record<string, string>} query */
export function kvPage(query) {
    return [
        heading('Key/value', 'State that applications keep beside their queues.'),
        session.caller?.confined ? grantCard(grantsFor('kv', 'read')) : listing({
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

/** A grant lists no whole namespace. It lists by prefix only with a role that may write, and if it covers all such keys.
 * @param {string} ns @param {string} prefix */
const grantLists = (ns, prefix) => mayWrite() && isGranted('kv', 'read', { kv: ns, key: prefix }) && isGranted('kv', 'read', { kv: ns, key: `${prefix}*` });

/** @param {string} ns @param {string} prefix @param {number} limit @param {string} [after] @returns {Promise<{rows: Api.Entry[], nextAfter: string | null}>} */
async function grantedEntries(ns, prefix, limit, after) {
    if (!prefix || !isGranted('kv', 'read', { kv: ns, key: prefix })) return { rows: [], nextAfter: null };
    if (grantLists(ns, prefix)) return (await post('kv', { operations: [{ op: 'getPrefix', ns, prefix, limit, after }] })).results[0];
    const entry = await get(path`kv/${ns}/${prefix}`);
    return { rows: entry.found ? [entry] : [], nextAfter: null };
}

/** Why grantedEntries() has found nothing. @param {string} ns @param {string} prefix */
function grantedAbsence(ns, prefix) {
    if (!prefix) return `A grant cannot list a whole namespace. Enter ${mayWrite() ? 'a key or its start' : 'a key'}.`;
    if (!isGranted('kv', 'read', { kv: ns, key: prefix })) return 'Your grants do not cover this key.';
    return grantLists(ns, prefix) ? 'No entries found.' : 'No entry has exactly this key.';
}

/** @param {Record<string, string>} query */
export function namespacePage({ namespace, prefix = '' }) {
    const confined = session.caller?.confined, nothing = empty('No entries found.');
    return [
        heading(namespace, 'Key/value namespace'),
        listing({
            filters: field(confined && !mayWrite() ? 'Key' : 'Key starts with', 'prefix', { type: 'search', value: prefix }),
            /** @returns {Promise<{rows: Api.Entry[]}>} */
            load(filters, { limit }, after) {
                if (!confined) return post('resources/kv/list', { namespace, ...filters, limit, after });
                fill(nothing, grantedAbsence(namespace, filters.prefix));
                return grantedEntries(namespace, filters.prefix, limit, after);
            },
            render: (rows) => table(rows, [
                ['Key', (row) => row.key],
                ['Value', (row) => payloadPreview(row, 'value', 'Value')],
                ['Version', (row) => jsonText(row, 'version'), 'figure'],
                ['Updated', (row) => time(row.updatedAt)],
                ['Expires', (row) => (row.expired ? badge('expired') : time(row.expiresAt) ?? 'Never')],
                ['', (row) => mayWrite() && isGranted('kv', 'write', { kv: namespace, key: row.key }) && !row.expired && buttons(
                    action('Edit', () => editEntry(namespace, row.key)),
                    action('Delete', () => deleteEntry(namespace, row), 'danger')), 'actions'],
            ]),
            nothing,
        }),
    ];
}
