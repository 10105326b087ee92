// The scheduled messages of all queues, or of one.
import { get, path, remove } from '../core/api.js';
import { grantsFor, isGranted, manages, onlyName } from '../core/grants.js';
import { mayWrite } from '../core/session.js';
import { action, ask, show } from '../ui/dialog.js';
import { fill } from '../ui/dom.js';
import { errorPreview, jobOrMessageLink } from '../ui/job_parts.js';
import { exactFilter, listing, queueFilter } from '../ui/listing.js';
import { buttons, choice, empty, heading, queueLink, time } from '../ui/parts.js';
import { codeBlock } from '../ui/payload.js';
import { table } from '../ui/table.js';

const GONE = 'The timer has already fired or was cancelled.';

/** A waiting retry has a key that only the broker uses. @param {Api.Timer} timer */
function timerName({ timerKey, transactionId, offset }) {
    return offset === undefined ? timerKey : `Retry of ${transactionId ?? `offset ${offset}`}`;
}

/** @param {Api.Timer} timer */
function timerCell(timer) {
    const { queue, partitionId, transactionId, consumerGroup, offset } = timer;
    if (!partitionId || !transactionId) return timerName(timer);
    return ['Retry of ', jobOrMessageLink({ queue, partitionId, transactionId, consumerGroup: consumerGroup ?? undefined, offset })];
}

/** @param {Api.Timer} timer */
async function showPayload({ queue, timerKey }) {
    const { found, payload } = await get(path`timers/${queue}/${timerKey}`);
    if (!found) throw new Error(GONE);
    const bytes = Uint8Array.from(atob(payload), (character) => character.charCodeAt(0));
    show('Payload', codeBlock(new TextDecoder().decode(bytes)));
}

/** @param {Api.Timer} timer */
function cancel(timer) {
    const { queue, timerKey } = timer;
    ask({
        title: 'Cancel 1 timer?',
        body: `${timerName(timer)}: its message will not be delivered to ${queue}. A job stays listed as cancelled.`,
        confirm: 'Cancel timer',
        danger: true,
        async run() {
            const { status } = await remove(path`timers/${queue}/${timerKey}`);
            if (status !== 'cancelled') throw new Error(GONE);
            return 'Cancelled 1 timer.';
        },
    });
}

/** A grant reads the timers of one queue, and lists them only if it covers all keys and partitions.
 * @param {Record<string, string>} filters @param {number} limit @param {string} [after]
 * @returns {Promise<{rows: Api.Timer[], nextAfter: string | null} | string>} a text says why there are none */
async function grantedTimers({ queue, key, retries }, limit, after) {
    if (!queue || !isGranted('timers', 'read', { timers: queue })) return 'Enter a queue whose timers your grants cover.';
    const needed = key ? { key } : { key: '', partition: '' }; // only a pattern for all names covers ''
    if (!isGranted('timers', 'read', { timers: queue, ...needed })) return 'Enter a key that your grants cover.';
    if (!key) return get(path`timers/${queue}`, { retries: Boolean(retries), limit, after });
    const timer = await get(path`timers/${queue}/${key}`);
    return timer.found ? { rows: [timer], nextAfter: null } : 'No timer has exactly this key.';
}

/** @param {Api.Timer} timer */
const mayCancel = ({ queue, timerKey, partition }) => mayWrite() && isGranted('timers', 'write', { timers: queue, key: timerKey, partition });

/** @param {Record<string, string>} query */
export function timersPage(query) {
    const nothing = empty('');
    if (!manages()) query = { queue: onlyName(grantsFor('timers', 'read')[0].timers), ...query };
    return [
        heading('Timers', 'Messages that are scheduled for later delivery.'),
        listing({
            filters: [queueFilter(query), exactFilter('Key', 'key', query), choice('Retries', 'retries', { '': 'Left out', true: 'Listed' }, query.retries)],
            async load({ queue, key, retries }, { limit }, after) {
                fill(nothing, 'No timers found.');
                if (!manages(queue || undefined)) {
                    const page = await grantedTimers({ queue, key, retries }, limit, after);
                    if (typeof page !== 'string') return page;
                    fill(nothing, page);
                    return { rows: [] };
                }
                /** @type {{timers: Api.Timer[], more: boolean}} */
                const { timers, more } = await get('resources/timers', { queue, timerKey: key, retries: Boolean(retries || key), limit, ...JSON.parse(after ?? '{}') });
                const last = timers.at(-1);
                return { rows: timers, nextAfter: more ? JSON.stringify({ afterQueue: last?.queue, afterKey: last?.timerKey }) : null };
            },
            render: (rows) => table(rows, [
                ['Key', timerCell],
                ['Queue', (row) => (manages(row.queue) ? queueLink(row.queue) : row.queue)],
                ['Partition', (row) => row.partition],
                ['Due', (row) => time(row.deliverAt)],
                ['Last error', errorPreview],
                ['', (row) => buttons(action('Payload', () => showPayload(row)), mayCancel(row) && action('Cancel', () => cancel(row), 'danger')), 'actions'],
            ]),
            nothing,
        }),
    ];
}
