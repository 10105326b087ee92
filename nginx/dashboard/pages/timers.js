// The scheduled messages of a queue.
import { get, path, remove } from '../core/api.js';
import { mayWrite } from '../core/session.js';
import { action, ask, show } from '../ui/dialog.js';
import { exactFilter, listing, queueFilter } from '../ui/listing.js';
import { buttons, heading, time } from '../ui/parts.js';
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
            /** @returns {Promise<{rows: Api.Timer[]}>} */
            async load({ queue, key }, { limit }, after) {
                if (!queue) return { rows: [] };
                if (!key) return get(path`timers/${queue}`, { limit, after });
                const timer = await get(path`timers/${queue}/${key}`);
                return { rows: timer.found ? [timer] : [] };
            },
            render: (rows) => table(rows, [
                ['Key', (row) => row.timerKey],
                ['Partition', (row) => row.partition],
                ['Due', (row) => time(row.deliverAt)],
                ['Last error', (row) => row.lastError],
                ['', (row) => buttons(action('Payload', () => showPayload(row)), mayWrite() && action('Cancel', () => cancel(row), 'danger')), 'actions'],
            ]),
            nothing: 'No timers to show. Choose a queue that has some.',
        }),
    ];
}
