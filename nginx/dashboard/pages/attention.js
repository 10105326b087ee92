// What needs attention: the faults of the host that serves the page, then those of the queues.
import { get, health } from '../core/api.js';
import { groupBy, hostAdvice, queueAdvice, withoutRepeats } from '../core/findings.js';
import { number } from '../core/format.js';
import { session } from '../core/session.js';
import { el } from '../ui/dom.js';
import { listing } from '../ui/listing.js';
import { panel } from '../ui/panel.js';
import { link, notice } from '../ui/parts.js';

const FINDINGS_READ = 1000, FINDINGS_PER_CAUSE = 3, FINDINGS_PER_PAGE = 10;

/** @param {import('../core/findings.js').Advice} advice @param {import('../ui/dom.js').Content} remedy */
function finding({ tone, title, subject, group, text }, remedy) {
    const named = subject && el('strong', '', ' ', group ? link(subject, 'group', group) : subject, ':');
    return el('article', 'finding', el('p', '', el('span', `badge ${tone}`, title), named, ` ${text}`), remedy);
}

/** @param {import('../core/findings.js').Advice} advice */
function remedyLink({ page, query, remedy }, text = remedy) {
    return page === 'system' && !session.caller?.seesHosts ? el('span', 'muted', 'Tell the operator.') : link(text, page, query);
}

/** A queue's remedies are in its diagnosis, unless the advice says otherwise. @param {Api.Finding} found */
function adviceWithTab(found) {
    const advice = queueAdvice(found);
    if (advice.page !== 'queue') return advice;
    return { ...advice, query: { tab: 'diagnosis', ...advice.query } };
}

/** @param {Api.Finding} found */
const findingKey = ({ queue, consumerGroup, flowKey, reader }) => JSON.stringify([queue, consumerGroup, flowKey, reader]);

/** @param {Api.Finding} found */
function queueFinding(found) {
    const advice = adviceWithTab(found);
    return finding(advice, remedyLink(advice));
}

/** The first findings of one state, and a link to all of them. @param {Api.Finding[]} alike @param {boolean} complete there are no others */
function cause(alike, complete) {
    const all = `Show ${complete ? 'all' : 'the first'} ${number(alike.length)} with this cause`;
    return el('div', '', alike.slice(0, FINDINGS_PER_CAUSE).map(queueFinding),
        alike.length > FINDINGS_PER_CAUSE && el('p', 'cause-rest', link(all, 'overview', { cause: alike[0].state })));
}

/** The host answers without the database, so it has a panel of its own.
 * @param {string} [only] the state whose findings it pages through; otherwise it shows the first of every state */
export function attention(only) {
    const card = listing({
        async load(_, { offset, limit }) {
            /** @type {{findings: Api.Finding[], total: number}} */
            const { findings, total } = await get('resources/attention', { byCause: true, limit: FINDINGS_READ });
            const kept = new Set(withoutRepeats(findings));
            if (!only) {
                // The order of urgency is that of the first findings, which may be repeats.
                const causes = groupBy(findings, ({ state }) => state)
                    .map((alike) => alike.filter((found) => kept.has(found)))
                    .filter((alike) => alike.length > 0);
                return { rows: causes.map((alike) => ({ key: alike[0].state, element: cause(alike, findings.length === total) })), total: causes.length };
            }
            const alike = [...kept].filter(({ state }) => state === only);
            return {
                rows: alike.slice(offset, offset + limit).map((found) => ({ key: findingKey(found), element: queueFinding(found) })),
                total: alike.length,
                above: el('p', 'cause-rest', link('Show all causes', 'overview')),
            };
        },
        render: (rows) => rows.map(({ element }) => element),
        keyOf: ({ key }) => key,
        nothing: el('p', 'muted', only ? 'No queue has this cause now.' : 'No queue needs attention.'),
        limit: FINDINGS_PER_PAGE,
        live: true,
    });
    card.prepend(el('h2', '', 'Needs attention'),
        panel(health, (host) => hostAdvice(host).map((advice) => finding(advice, remedyLink(advice, 'What to do'))), { live: true }));
    return Object.assign(card, { role: 'region', ariaLabel: 'Needs attention' });
}

/** The host's faults with their remedies, which are commands. */
export function hostRemedies() {
    return panel(health, (host) => hostAdvice(host).map(({ tone, text, remedy }) => notice(tone, `${text} ${remedy}`)), { live: true });
}
