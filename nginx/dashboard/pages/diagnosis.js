// A queue's Diagnosis tab: a card for each cause that keeps partitions from moving, with the remedies.
import { seek } from '../actions/group.js';
import { culprit, cursorsOf, deadLetterShown, endLease, failedAsBatch, failedBatchButton, showBatch, suspectBatch, UNKNOWN_CAUSE } from '../actions/head.js';
import { mayConfigure, setMaxDeliveries, setOwnMaxDeliveries } from '../actions/options.js';
import { currentAddress } from '../core/address.js';
import { get, path } from '../core/api.js';
import { groupBy } from '../core/findings.js';
import { count, duration, groupPhrase, number } from '../core/format.js';
import { jobOffset } from '../core/jobs.js';
import { isAdmin, mayWrite } from '../core/session.js';
import { action } from '../ui/dialog.js';
import { el, fill } from '../ui/dom.js';
import { holderName } from '../ui/holder.js';
import { jobOrMessageLink } from '../ui/job_parts.js';
import { exactFilter, groupFilter, listing } from '../ui/listing.js';
import { badge, buttons, empty, facts, link, readerLink, time } from '../ui/parts.js';
import { payloadPreview, textPreview } from '../ui/payload.js';
import { queueNotices } from './queue_notices.js';

/** @typedef {{queue: string, why: Api.Why, configurable: boolean}} Context */

const ENTRIES_PER_CARD = 3, ENTRIES_PER_PAGE = 10, GROUPS_NAMED = 3;

/** @param {Context} context @param {Api.Cursor} cursor */
function remedies({ queue, why, configurable }, cursor) {
    const seekButton = jobOffset(cursor.partitionId) < 0 && action('Seek', () => seek(queue, cursor.consumerGroup, cursor.partition));
    if (cursor.reader !== undefined) return buttons(readerLink(cursor), seekButton);
    const id = culprit(cursor)?.transactionId, leased = cursor.leasedUntil !== null;
    const ownLimit = why.groups.find(({ name }) => name === cursor.consumerGroup)?.ownOptions?.maxDeliveries;
    return buttons(
        configurable && cursor.state === 'crash_loop' && !(ownLimit ?? why.maxDeliveries)
            && action('Set maxDeliveries', () => (ownLimit === undefined ? setMaxDeliveries(queue) : setOwnMaxDeliveries(queue, cursor.consumerGroup)), 'primary'),
        id && !suspectBatch(cursor) && (isAdmin() || !leased) && action('Move to dead letters', () => deadLetterShown(queue, cursor)),
        leased && isAdmin() && action('End lease', () => endLease(queue, cursor)),
        seekButton);
}

/** @param {string} queue @param {Api.Cursor} cursor */
function headMessage(queue, cursor) {
    const { partitionId, consumerGroup } = cursor, batch = suspectBatch(cursor), message = batch ? cursor.head : culprit(cursor);
    if (!message?.transactionId) return false;
    const first = jobOrMessageLink({ queue, partitionId, transactionId: message.transactionId, offset: message.offset, consumerGroup });
    if (!batch) {
        return [el('p', 'muted', cursor.failing ? 'Failing message: ' : 'Head message: ', first), payloadPreview(message, 'data'),
            failedAsBatch(cursor) && el('p', '', `${UNKNOWN_CAUSE} `, failedBatchButton(queue, cursor, 'link'))];
    }
    return [
        el('p', 'muted', `Suspect batch: ${count(cursor.batchSize, 'message')} from `, first,
            batch.otherPartitions > 0 && `, and those of ${count(batch.otherPartitions, 'other partition')}`),
        el('p', '', 'Any of them may cause the crash. ', action('Show the batch', () => showBatch(queue, cursor, batch), 'link')),
    ];
}

/** @param {Context} context @param {Api.Cursor} cursor */
function cursorReport(context, cursor) {
    const { lastError } = cursor;
    return el('article', 'cursor',
        el('h3', '', jobOffset(cursor.partitionId) < 0 && cursor.partition,
            el('span', 'muted', `${cursor.kind ? `a ${cursor.kind} ` : ''}for ${groupPhrase(cursor.consumerGroup)}`)),
        el('div', '',
            lastError && el('div', 'last-error',
                el('p', 'muted', 'Last error, at ', time(lastError.at), lastError.offset !== culprit(cursor)?.offset && ', of another message of the batch'),
                textPreview(lastError.error, 'Last error')),
            facts({
                'Pending': number(cursor.pending),
                'Oldest': duration(cursor.oldestSeconds),
                'Attempts': cursor.reader === undefined && number(cursor.attempts),
                'Expired leases': cursor.expiries > 0 && number(cursor.expiries),
                'Retries used': cursor.reader === undefined && `${cursor.retriesUsed} of ${cursor.retryLimit}`,
                'Holder': holderName(cursor.holder),
                'Leased until': time(cursor.leasedUntil),
                'Paused until': time(cursor.pausedUntil),
                'Delayed until': time(cursor.delayedUntil),
                'Limited until': time(cursor.limitedUntil),
            }, 'inline')),
        el('div', 'head-message', headMessage(context.queue, cursor), mayWrite() && remedies(context, cursor)));
}

/** The same diagnosis, of one cause or of all. @param {string} text @param {string | null} cause */
const causeLink = (text, cause) => link(text, 'queue', { ...currentAddress().query, tab: 'diagnosis', cause, page: null });

/** @param {Api.Cause} cause */
function extent({ pending, groups }) {
    const names = groups.length > GROUPS_NAMED ? count(groups.length, 'group') : groups.map((group) => groupPhrase(group)).join(', ');
    return `${count(pending, 'message')} pending for ${names}`;
}

/** @param {Context} context @param {Api.Cursor[]} cursors those of one cause @param {boolean} paged the pager leads to its other entries */
function causeCard(context, cursors, paged) {
    const [{ cause, state, explanation }] = cursors;
    const whole = context.why.causes.find((entry) => entry.cause === cause);
    return el('section', 'cause',
        el('h2', '', badge(state), whole && extent(whole)),
        el('p', '', explanation),
        [...new Set(cursors.map(({ remedy }) => remedy))].map((remedy) => el('p', 'muted', remedy)),
        cursors.map((cursor) => cursorReport(context, cursor)),
        !paged && whole && whole.total > cursors.length
            && el('p', 'cause-rest', causeLink(`Show all ${number(whole.total)} with this cause`, whole.cause)));
}

/** Without `cause` in the query, it shows the first entries of every cause. With it, it pages through that cause.
 * @param {Record<string, string>} query @param {() => Promise<Api.Queue>} latest the page's last look at the queue */
export function diagnosis({ queue, cause, ...query }, latest, ordered = true) {
    const nothing = empty(''), paged = Boolean(cause);
    return listing({
        filters: [groupFilter(query), (ordered || query.partition) && exactFilter('Partition', 'partition', query)],
        async load(filters, page) {
            /** @type {Api.Why} */
            const why = await get(path`resources/queues/${queue}/why`, { ...filters, ...page, byCause: true, cause });
            const context = { queue, why, configurable: mayConfigure((await latest()).options) };
            if (paged) fill(nothing, 'Nothing has this cause now.');
            else fill(nothing, why.groups.length > 0 ? 'No group has pending messages here.' : 'This queue has no group.');
            return {
                rows: cursorsOf(why).map((cursor) => ({ context, cursor })),
                total: paged ? why.causes.find((entry) => entry.cause === cause)?.total ?? 0 : why.partitions.length,
                above: [queueNotices(queue, why, context.configurable), paged && el('p', 'cause-rest', causeLink('Show all causes', null))],
            };
        },
        render(rows) {
            const byCause = groupBy(rows.map(({ cursor }) => cursor), ({ explanation }) => explanation);
            return byCause.map((cursors) => causeCard(rows[0].context, cursors, paged));
        },
        keyOf: ({ cursor }) => [cursor.partitionId, cursor.consumerGroup, cursor.kind === 'retry' && cursor.head?.offset],
        nothing,
        limit: paged ? ENTRIES_PER_PAGE : ENTRIES_PER_CARD,
        live: true,
    });
}
