// The blocked subjects of the tenant and, for an operator, the suspended tenants.
import { blockSubject, cancelDelayed, endBlock, endSuspension, suspendTenant } from '../actions/blocks.js';
import { get } from '../core/api.js';
import { isAdmin, session } from '../core/session.js';
import { action } from '../ui/dialog.js';
import { el } from '../ui/dom.js';
import { listing } from '../ui/listing.js';
import { panel } from '../ui/panel.js';
import { button, buttons, card, empty, field, heading, time } from '../ui/parts.js';
import { table } from '../ui/table.js';

/** @param {{createdAt: string, createdBy: string | null}} row */
const origin = ({ createdAt, createdBy }) => [time(createdAt), createdBy && el('div', 'muted', `by ${createdBy}`)];

/** @param {Api.Suspension} suspension */
function awaitedHosts({ waitingFor }) {
    if (waitingFor.length === 0) return 'None';
    return waitingFor.map(({ host, away, lastSeenAt }) => el('div', away ? 'alarming' : '', host, away && [', away since ', time(lastSeenAt)]));
}

/** @param {{suspensions: Api.Suspension[]}} answer */
function suspensionCard({ suspensions }) {
    return card('Suspended tenants', suspensions.length === 0 ? empty('No tenant is suspended.') : table(suspensions, [
        ['Tenant', (row) => row.tenant],
        ['Since', origin],
        ['Reason', (row) => row.reason],
        ['Hosts that may still have its work', awaitedHosts],
        ['', (row) => buttons(action('Resume', () => endSuspension(row))), 'actions'],
    ]));
}

/** @param {Record<string, string>} query */
export function blocksPage({ search = '' }) {
    const suspends = session.caller?.operator === true && session.caller.tenant !== null;
    return [
        heading('Blocks', 'Every host refuses the tokens of these subjects, and all that they have minted.',
            suspends && button('Suspend a tenant', suspendTenant), isAdmin() && button('Block a subject', blockSubject, 'primary')),
        listing({
            filters: field('Search', 'search', { type: 'search', value: search }),
            async load(values, page) {
                const { blocks, total } = await get('blocks', { ...values, ...page });
                return { rows: /** @type {Api.Block[]} */ (blocks), total };
            },
            render: (rows) => table(rows, [
                ['Subject', (row) => row.sub],
                ['Since', origin],
                ['Until', (row) => time(row.endsAt) ?? 'It is undone'],
                ['Reason', (row) => row.reason],
                ['', (row) => isAdmin() && buttons(
                    action('Delayed messages', () => cancelDelayed(row)),
                    action('Unblock', () => endBlock(row))), 'actions'],
            ]),
            keyOf: (row) => row.sub,
            nothing: 'No subject is blocked.',
            live: true,
        }),
        suspends && panel(() => get('system/suspensions'), suspensionCard, { live: true }),
    ];
}
