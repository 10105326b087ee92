// A queue's first tab: why its partitions are not moving, and the remedies.
import { deadLetterHead, removeGroup, seek } from '../actions/group.js';
import { get, path } from '../core/api.js';
import { count, duration, groupName, localTime, number } from '../core/format.js';
import { isAdmin, mayWrite } from '../core/session.js';
import { action } from '../ui/dialog.js';
import { el } from '../ui/dom.js';
import { exactFilter, listing } from '../ui/listing.js';
import { badge, buttons, facts, messageLink, notice, time } from '../ui/parts.js';
import { payloadPreview } from '../ui/payload.js';

/** @param {string} queue @param {Api.WhyGroup} group */
function holdBackNotice(queue, { name, queueMode, holdsBack, holdsRetention, lastActiveAt }) {
    const text = `${queueMode ? 'Popping without a group' : `The group ${name}`} holds back ${count(holdsBack, 'message')} `
        + `that all other groups have finished${holdsRetention ? ', and retention waits for it' : ''}.`
        + (lastActiveAt ? ` Last active: ${localTime(lastActiveAt)}.` : '') + ' Remove it only if it is no longer used.';
    return notice('warn', text, isAdmin() && action('Remove group', () => removeGroup(queue, name)));
}

/** @param {string} queue @param {Api.Why} why */
function notices(queue, { maintenance, groups, heldBackBy, pending }) {
    const slowest = groups.find(({ name, holdsBack }) => name === heldBackBy && holdsBack > 0);
    return [
        maintenance.pop && notice('warn', 'Pop maintenance is on. No consumer receives messages.'),
        maintenance.push && notice('warn', 'Push maintenance is on. New messages wait in the spool.'),
        groups.length === 0 && pending > 0 && notice('warn', 'No consumer has read this queue yet. Start one, or check the queue name that it uses.'),
        slowest && holdBackNotice(queue, slowest),
    ];
}

/** @param {string} queue @param {Api.Cursor} cursor */
function headMessage(queue, cursor) {
    const { head } = cursor, id = head?.transactionId;
    return el('div', 'head-message',
        id && [el('p', 'muted', 'Head message: ', messageLink(cursor.partitionId, id)), payloadPreview(head, 'data')],
        mayWrite() && buttons(
            id && cursor.state !== 'leased' && action('Move to dead letters', () => deadLetterHead(cursor, id)),
            action('Seek', () => seek(queue, cursor.consumerGroup, cursor.partition))));
}

/** @param {string} queue @param {Api.Cursor} cursor */
function cursorReport(queue, cursor) {
    return el('article', 'cursor',
        el('h2', '', badge(cursor.state), cursor.partition, el('span', 'muted', `for ${groupName(cursor.consumerGroup)}`)),
        el('div', '', el('p', '', cursor.explanation), el('p', 'muted', cursor.remedy), facts({
            'Pending': number(cursor.pending),
            'Oldest': duration(cursor.oldestSeconds),
            'Attempts': number(cursor.attempts),
            'Retries used': `${cursor.retriesUsed} of ${cursor.retryLimit}`,
            'Leased until': time(cursor.leasedUntil),
            'Paused until': time(cursor.pausedUntil),
            'Delayed until': time(cursor.delayedUntil),
        }, 'inline')),
        headMessage(queue, cursor));
}

/** @param {Record<string, string>} query */
export function diagnosis({ queue, ...query }) {
    return listing({
        filters: [exactFilter('Group', 'consumerGroup', query), exactFilter('Partition', 'partition', query)],
        async load(filters, page) {
            /** @type {Api.Why} */
            const why = await get(path`resources/queues/${queue}/why`, { ...filters, ...page });
            return { rows: why.partitions, total: why.total, above: notices(queue, why) };
        },
        render: (rows) => rows.map((cursor) => cursorReport(queue, cursor)),
        nothing: 'No group has pending messages here.',
        limit: 10,
        live: true,
    });
}
