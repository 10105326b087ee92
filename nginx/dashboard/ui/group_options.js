// Shows the options of consumer groups.
import { el, fill } from './dom.js';
import { optionValue } from './option_values.js';
import { badge, facts, groupLink } from './parts.js';
import { table } from './table.js';

/** The options in force for a group, each with its origin.
 * @param {Api.GroupProgress} progress @param {Api.Option[]} described */
function optionFacts({ options, ownOptions = {} }, described) {
    const entries = Object.entries(options).map(([name, value]) => [
        name,
        [optionValue(described, name, value), name in ownOptions ? [' ', badge('own')] : el('span', 'muted', ' · inherited')],
    ]);
    return facts(Object.fromEntries(entries));
}

/** show() redraws the card only after a change, so that a poll keeps the user's selection. */
export function groupOptionCard() {
    const element = el('div', { className: 'card options', hidden: true });
    /** @param {Api.GroupProgress} progress @param {Api.Option[]} described */
    function show(progress, described) {
        const content = optionFacts(progress, described);
        if (!content.isEqualNode(element.firstChild)) fill(element, content);
        element.hidden = false;
    }
    return { element, show };
}

/** The groups that differ from their queue.
 * @param {string} queue @param {Record<string, Api.GroupOptions>} groupOptions @param {Api.Option[]} described */
export function groupOptionTable(queue, groupOptions, described) {
    return table(Object.entries(groupOptions), [
        ['Group', ([group]) => groupLink(queue, group)],
        ['Its own options', ([, own]) => Object.entries(own).map(([name, value]) => el('div', '', `${name}: `, optionValue(described, name, value)))],
    ]);
}
