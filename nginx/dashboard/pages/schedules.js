// Schedules, which push a message again and again.
import { createSchedule, deleteSchedule, editSchedule, pauseSchedule, resumeSchedule, runSchedule } from '../actions/schedule.js';
import { currentAddress } from '../core/address.js';
import { get } from '../core/api.js';
import { brokerText, count } from '../core/format.js';
import { mayWrite } from '../core/session.js';
import { action } from '../ui/dialog.js';
import { el } from '../ui/dom.js';
import { listing, queueFilter } from '../ui/listing.js';
import { badge, button, buttons, heading, queueLink, time } from '../ui/parts.js';
import { payloadPreview } from '../ui/payload.js';
import { table } from '../ui/table.js';

/** @param {Api.Schedule} schedule */
function timing({ cron, timezone, everySeconds }) {
    return cron ? [el('code', 'cron', cron), el('div', 'muted', timezone)] : `Every ${count(everySeconds ?? 0, 'second')}`;
}

/** @param {Api.Schedule} schedule */
function nextTimes({ paused, overdueSince, lastError, skipped, lastSkipReason, blockedBy, next }) {
    return [
        paused && badge('paused'),
        overdueSince && el('div', 'alarming', badge('overdue'), ' since ', time(overdueSince)),
        lastError && el('div', 'alarming', lastError),
        blockedBy && el('div', 'alarming', badge('blocked'), ` ${brokerText(blockedBy.explanation)} ${blockedBy.remedy}`),
        lastSkipReason && el('div', '', `Skipped ${count(skipped ?? 0, 'time')}. Last reason: ${brokerText(lastSkipReason)}`),
        ...next.map((moment, i) => el('div', i > 0 ? 'muted' : '', time(moment))),
    ];
}

/** @param {Record<string, string>} query */
export function schedulesPage(query) {
    return [
        heading('Schedules', 'Each schedule pushes a message at its times, which are shown in your time zone.',
            mayWrite() && button('Create a schedule', () => createSchedule(currentAddress().query.queue), 'primary')),
        listing({
            filters: queueFilter(query),
            async load({ queue }, { limit }, after) {
                const { schedules, nextAfter } = await get('schedules', { queue, limit, after });
                return { rows: /** @type {Api.Schedule[]} */ (schedules), nextAfter };
            },
            render: (rows) => table(rows, [
                ['Key', (row) => row.key],
                ['Queue', (row) => [queueLink(row.queue), el('div', 'muted', row.partition)]],
                ['Repeats', (row) => [el('div', '', timing(row)), row.lastFiredAt && el('div', 'muted', 'Last at ', time(row.lastFiredAt))]],
                ['Next', nextTimes],
                ['Payload', (row) => payloadPreview(row, 'payload')],
                ['', (row) => mayWrite() && buttons(
                    action('Run', () => runSchedule(row)),
                    row.paused ? action('Resume', () => resumeSchedule(row)) : action('Pause', () => pauseSchedule(row)),
                    !row.decryptionError && action('Edit', () => editSchedule(row)),
                    action('Delete', () => deleteSchedule(row), 'danger')), 'actions'],
            ]),
            nothing: 'No schedules found.',
            live: true,
        }),
    ];
}
