// A queue's Diagnosis tab: why its partitions are not moving, and the remedies.
import { seek } from '../actions/group.js';
import { deadLetterHead, endLease, showBatch } from '../actions/head.js';
import { mayConfigure, setMaxDeliveries } from '../actions/options.js';
import { get, path } from '../core/api.js';
import { count, duration, groupPhrase, number } from '../core/format.js';
import { jobOffset } from '../core/jobs.js';
import { isAdmin, mayWrite } from '../core/session.js';
import { action } from '../ui/dialog.js';
import { el, fill } from '../ui/dom.js';
import { jobOrMessageLink } from '../ui/job_parts.js';
import { exactFilter, groupFilter, listing } from '../ui/listing.js';
import { badge, buttons, empty, facts, time } from '../ui/parts.js';
import { payloadPreview, textPreview } from '../ui/payload.js';
import { queueNotices } from './queue_notices.js';

/** @typedef {{queue: string, why: Api.Why, configurable: boolean}} Context */

/** A crash does not tell which message of a batch caused it. @param {Api.Cursor} cursor */
const suspectBatch = ({ suspects }) => (suspects?.headOnly === false ? suspects : null);

/** @param {Context} context @param {Api.Cursor} cursor */
function remedies({ queue, why, configurable }, cursor) {
    const id = cursor.head?.transactionId, leased = cursor.leasedUntil !== null;
    return buttons(
        configurable && cursor.state === 'crash_loop' && !why.maxDeliveries && action('Set maxDeliveries', () => setMaxDeliveries(queue), 'primary'),
        id && !suspectBatch(cursor) && (isAdmin() || !leased) && action('Move to dead letters', () => deadLetterHead(queue, cursor, id)),
        leased && isAdmin() && action('End lease', () => endLease(queue, cursor)),
        jobOffset(cursor.partitionId) < 0 && action('Seek', () => seek(queue, cursor.consumerGroup, cursor.partition)));
}

/** @param {string} queue @param {Api.Cursor} cursor */
function headMessage(queue, cursor) {
    const { head, partitionId } = cursor, batch = suspectBatch(cursor);
    if (!head?.transactionId) return false;
    const first = jobOrMessageLink({ queue, partitionId, transactionId: head.transactionId, consumerGroup: cursor.consumerGroup });
    if (!batch) return [el('p', 'muted', 'Head message: ', first), payloadPreview(head, 'data')];
    return [
        el('p', 'muted', `Suspect batch: ${count(batch.to - batch.from + 1, 'message')} from `, first,
            batch.otherPartitions > 0 && `, and those of ${count(batch.otherPartitions, 'other partition')}`),
        el('p', '', 'Any of them may cause the crash. ', action('Show the batch', () => showBatch(queue, cursor, batch), 'link')),
    ];
}

/** @param {Context} context @param {Api.Cursor} cursor */
function cursorReport(context, cursor) {
    const { head, lastError } = cursor;
    return el('article', 'cursor',
        el('h2', '', badge(cursor.state), jobOffset(cursor.partitionId) < 0 && cursor.partition,
            el('span', 'muted', `${cursor.kind === 'retry' ? 'a retry ' : ''}for ${groupPhrase(cursor.consumerGroup)}`)),
        el('div', '', el('p', '', cursor.explanation), el('p', 'muted', cursor.remedy),
            lastError && el('div', 'last-error',
                el('p', 'muted', 'Last error, at ', time(lastError.at), lastError.offset !== head?.offset && ', of a later message of the batch'),
                textPreview(lastError.error, 'Last error')),
            facts({
                'Pending': number(cursor.pending),
                'Oldest': duration(cursor.oldestSeconds),
                'Attempts': number(cursor.attempts),
                'Expired leases': cursor.expiries > 0 && number(cursor.expiries),
                'Retries used': `${cursor.retriesUsed} of ${cursor.retryLimit}`,
                'Leased until': time(cursor.leasedUntil),
                'Paused until': time(cursor.pausedUntil),
                'Delayed until': time(cursor.delayedUntil),
                'Limited until': time(cursor.limitedUntil),
            }, 'inline')),
        el('div', 'head-message', headMessage(context.queue, cursor), mayWrite() && remedies(context, cursor)));
}

/** @param {Record<string, string>} query @param {() => Promise<Api.Queue>} latest the page's last look at the queue */
export function diagnosis({ queue, ...query }, latest, ordered = true) {
    const nothing = empty('');
    return listing({
        filters: [groupFilter(query), (ordered || query.partition) && exactFilter('Partition', 'partition', query)],
        async load(filters, page) {
            /** @type {Api.Why} */
            const why = await get(path`resources/queues/${queue}/why`, { ...filters, ...page });
            const configurable = mayConfigure((await latest()).options);
            fill(nothing, why.groups.length > 0 ? 'No group has pending messages here.' : 'This queue has no group.');
            return {
                rows: why.partitions.map((cursor) => cursorReport({ queue, why, configurable }, cursor)),
                total: why.total,
                above: queueNotices(queue, why, configurable),
            };
        },
        render: (reports) => reports,
        nothing,
        limit: 10,
        live: true,
    });
}
