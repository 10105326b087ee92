// What needs attention: the faults of the host that serves the page, then those of the queues.
import { get, health } from '../core/api.js';
import { hostAdvice, queueAdvice, withoutRepeats } from '../core/findings.js';
import { session } from '../core/session.js';
import { el } from '../ui/dom.js';
import { listing } from '../ui/listing.js';
import { panel } from '../ui/panel.js';
import { link, notice } from '../ui/parts.js';

const FINDINGS_AHEAD = 100, FINDINGS_MAX = 1000;

/** @param {import('../core/findings.js').Advice} advice @param {import('../ui/dom.js').Content} remedy */
function finding({ tone, title, subject, text }, remedy) {
    return el('article', 'finding', el('p', '', el('span', `badge ${tone}`, title), subject && el('strong', '', ` ${subject}:`), ` ${text}`), remedy);
}

/** @param {import('../core/findings.js').Advice} advice */
function remedyLink({ page, query, remedy }, text = remedy) {
    return page === 'system' && !session.caller?.operator ? el('span', 'muted', 'Tell the operator.') : link(text, page, query);
}

/** A queue's remedies are in its diagnosis, unless the advice says otherwise. @param {Api.Finding} found */
function adviceWithTab(found) {
    const advice = queueAdvice(found);
    if (advice.page !== 'queue') return advice;
    return { ...advice, query: { tab: 'diagnosis', ...advice.query } };
}

/** The host answers without the database, so it has a panel of its own. */
export function attention() {
    const card = listing({
        async load(_, { offset, limit }) {
            /** @type {{findings: Api.Finding[], total: number}} A finding may repeat one of an earlier page, so this reads from the start. */
            const { findings, total } = await get('resources/attention', { limit: Math.min(2 * offset + FINDINGS_AHEAD, FINDINGS_MAX) });
            const kept = withoutRepeats(findings);
            return { rows: kept.slice(offset, offset + limit).map(adviceWithTab), total: total - findings.length + kept.length };
        },
        render: (rows) => rows.map((advice) => finding(advice, remedyLink(advice))),
        nothing: el('p', 'muted', 'No queue needs attention.'),
        limit: 6,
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
