// Shows the options of consumer groups.
import { el, fill } from './dom.js';
import { badge, facts, groupLink } from './parts.js';
import { table } from './table.js';

/** @param {unknown} value */
const valueOf = (value) => el('code', '', JSON.stringify(value, null, 1));

/** The options in force for a group, each with its origin.
 * @param {Api.GroupProgress} progress */
function optionFacts({ options, ownOptions = {} }) {
    const entries = Object.entries(options).map(([name, value]) => [
        name,
        [valueOf(value), ' ', name in ownOptions ? badge('own') : el('span', 'muted', 'inherited')],
    ]);
    return facts(Object.fromEntries(entries));
}

/** show() redraws the card only after a change, so that a poll keeps the user's selection. */
export function groupOptionCard() {
    const element = el('div', { className: 'card options', hidden: true });
    /** @param {Api.GroupProgress} progress */
    function show(progress) {
        const content = optionFacts(progress);
        if (!content.isEqualNode(element.firstChild)) fill(element, content);
        element.hidden = false;
    }
    return { element, show };
}

/** The groups that differ from their queue.
 * @param {string} queue @param {Record<string, Api.GroupOptions>} groupOptions */
export function groupOptionTable(queue, groupOptions) {
    return table(Object.entries(groupOptions), [
        ['Group', ([group]) => groupLink(queue, group)],
        ['Its own options', ([, own]) => valueOf(own)],
    ]);
}
