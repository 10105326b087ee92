// The scheduled messages of all queues, or of one.
import { get, path, remove } from '../core/api.js';
import { mayWrite } from '../core/session.js';
import { action, ask, show } from '../ui/dialog.js';
import { exactFilter, listing, queueFilter } from '../ui/listing.js';
import { buttons, heading, queueLink, time } from '../ui/parts.js';
import { codeBlock } from '../ui/payload.js';
import { table } from '../ui/table.js';

const GONE = 'The timer has already fired or was cancelled.';

/** @param {Api.Timer} timer */
async function showPayload({ queue, timerKey }) {
    const { found, payload } = await get(path`timers/${queue}/${timerKey}`);
    if (!found) throw new Error(GONE);
    const bytes = Uint8Array.from(atob(payload), (character) => character.charCodeAt(0));
    show('Payload', codeBlock(new TextDecoder().decode(bytes)));
}

/** @param {Api.Timer} timer */
function cancel({ queue, timerKey }) {
    ask({
        title: 'Cancel 1 timer?',
        body: `The message of ${timerKey} will not be delivered to ${queue}.`,
        confirm: 'Cancel timer',
        danger: true,
        async run() {
            const { status } = await remove(path`timers/${queue}/${timerKey}`);
            if (status !== 'cancelled') throw new Error(GONE);
            return 'Cancelled 1 timer.';
        },
    });
}

/** @param {Record<string, string>} query */
export function timersPage(query) {
    return [
        heading('Timers', 'Messages that are scheduled for later delivery.'),
        listing({
            filters: [queueFilter(query), exactFilter('Key', 'key', query)],
            async load({ queue, key }, { limit }, after) {
                /** @type {{timers: Api.Timer[], more: boolean}} */
                const { timers, more } = await get('resources/timers', { queue, timerKey: key, limit, ...JSON.parse(after ?? '{}') });
                const last = timers.at(-1);
                return { rows: timers, nextAfter: more ? JSON.stringify({ afterQueue: last?.queue, afterKey: last?.timerKey }) : null };
            },
            render: (rows) => table(rows, [
                ['Key', (row) => row.timerKey],
                ['Queue', (row) => queueLink(row.queue)],
                ['Partition', (row) => row.partition],
                ['Due', (row) => time(row.deliverAt)],
                ['Last error', (row) => row.lastError],
                ['', (row) => buttons(action('Payload', () => showPayload(row)), mayWrite() && action('Cancel', () => cancel(row), 'danger')), 'actions'],
            ]),
            nothing: 'No timers found.',
        }),
    ];
}
