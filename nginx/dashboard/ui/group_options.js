// Shows the options of consumer groups.
import { el } from './dom.js';
import { badge, facts, groupLink } from './parts.js';
import { table } from './table.js';

/** @param {unknown} value */
const valueOf = (value) => el('code', '', JSON.stringify(value));

/** The options in force for a group, each with its origin.
 * @param {Api.GroupProgress} progress */
export function groupOptionFacts({ options, ownOptions = {} }) {
    const entries = Object.entries(options).map(([name, value]) => [
        name,
        [valueOf(value), ' ', name in ownOptions ? badge('own') : el('span', 'muted', 'inherited')],
    ]);
    return el('div', 'card options', facts(Object.fromEntries(entries)));
}

/** The groups that differ from their queue.
 * @param {string} queue @param {Record<string, Api.GroupOptions>} groupOptions */
export function groupOptionTable(queue, groupOptions) {
    return table(Object.entries(groupOptions), [
        ['Group', ([group]) => groupLink(queue, group)],
        ['Its own options', ([, own]) => valueOf(own)],
    ]);
}
