// Edits and deletes key/value entries.
import { post, postWithWarning } from '../core/api.js';
import { localTime } from '../core/format.js';
import { checkJson, jsonText } from '../core/json.js';
import { ask } from '../ui/dialog.js';
import { el } from '../ui/dom.js';
import { textField } from '../ui/parts.js';

const CONFLICT = 'The entry was changed or deleted meanwhile, so nothing was saved. Cancel, and refresh the page.';

/** `now` is the server's time, because the browser's clock may be wrong.
 * @param {string} ns @param {string} key */
async function loadEntry(ns, key) {
    const { answer, headers } = await postWithWarning('kv', { operations: [{ op: 'get', ns, key }] });
    /** @type {Api.Entry & {found: boolean}} */
    const entry = answer.results[0];
    return { entry, now: Date.parse(headers.get('Date') ?? '') || Date.now() };
}

/** A write must state its lifetime, so this gives what remains of the entry's.
 * @param {string} ns @param {Api.Entry} entry */
async function remainingLifetime(ns, { key, expiresAt }) {
    if (!expiresAt) return { forever: true };
    const { now } = await loadEntry(ns, key);
    return { ttlSeconds: Math.max(Math.ceil((Date.parse(expiresAt) - now) / 1000), 1) };
}

/** @param {string} ns @param {string} key */
export async function editEntry(ns, key) {
    const { entry } = await loadEntry(ns, key);
    if (!entry.found) throw new Error('The entry no longer exists.');
    ask({
        title: `Entry ${key} of ${ns}`,
        body: [
            textField('Value', 'value', jsonText(entry, 'value', 2), 12),
            el('p', 'muted', entry.expiresAt ? `It still expires at ${localTime(entry.expiresAt)}.` : 'It never expires.'),
        ],
        confirm: 'Save',
        async run({ value }) {
            checkJson('The value', value);
            const members = JSON.stringify({ op: 'put', ns, key, ...await remainingLifetime(ns, entry) }).slice(1, -1);
            // The value goes as typed, so that its numbers are not rounded.
            const { results: [{ applied }] } = await post('kv', `{"operations":[{${members},"expect":${jsonText(entry, 'version')},"value":${value}}]}`);
            if (!applied) throw new Error(CONFLICT);
            return 'Saved the entry.';
        },
    });
}

/** @param {string} namespace @param {Api.Entry} entry */
export function deleteEntry(namespace, { key, version }) {
    ask({
        title: 'Delete 1 entry?',
        body: `This deletes ${key} from ${namespace}. It cannot be undone.`,
        confirm: 'Delete',
        danger: true,
        async run() {
            const { results: [{ applied }] } = await post('kv', { operations: [{ op: 'delete', ns: namespace, key, expect: version }] });
            if (!applied) throw new Error('The entry has changed since it was listed. Refresh the page and check it again.');
            return 'Deleted 1 entry.';
        },
    });
}
