// The top of a queue's diagnosis: what affects the whole queue or a whole group.
import { removeGroup, setGroupPaused } from '../actions/group.js';
import { editMaxSize } from '../actions/options.js';
import { count, groupName, localTime, number } from '../core/format.js';
import { isAdmin, mayWrite } from '../core/session.js';
import { action } from '../ui/dialog.js';
import { link, notice } from '../ui/parts.js';

/** Removal is offered only for an idle group: the consumers of any other would create it again.
 * @param {string} queue @param {Api.WhyGroup} group */
function holdBackNotice(queue, { name, queueMode, idle, holdsBack, holdsRetention, lastActiveAt }) {
    const text = `${queueMode ? 'Popping without a group' : `The group ${name}`} holds back ${count(holdsBack, 'message')} `
        + `that all other groups have finished${holdsRetention ? ', and retention waits for it' : ''}.`;
    if (!idle) return notice('info', text);
    return notice('warn', `${text} It is idle${lastActiveAt ? `, and was last active at ${localTime(lastActiveAt)}` : ''}. Remove it only if it is no longer used.`,
        isAdmin() && action('Remove group', () => removeGroup(queue, name)));
}

/** @param {string} queue @param {Api.WhyGroup} group */
function groupPauseNotice(queue, { name, pending }) {
    return notice('warn', `The group ${groupName(name)} is paused, with ${count(pending, 'message')} pending.`,
        mayWrite() && action('Resume group', () => setGroupPaused(queue, name, false)));
}

/** @param {string} queue @param {Api.Why['schedules']} schedules */
function scheduleNotice(queue, { count: amount, capped, nextAt, overdue, lastError, fireEnabled }) {
    const cause = fireEnabled ? lastError ?? 'Check that a keeper runs and that the disk has room.' : 'The switch timersFireEnabled is off.';
    const state = overdue > 0 ? `A tick has been due since ${localTime(nextAt)}. ${cause}` : `The next tick is at ${localTime(nextAt)}.`;
    return notice(overdue > 0 ? 'warn' : 'info', `This queue has ${capped ? 'at least ' : ''}${count(amount, 'schedule')}. ${state}`,
        link('Show', 'schedules', { queue }));
}

/** @param {string} queue @param {Api.Why} why @param {boolean} configurable the user may change the options */
export function queueNotices(queue, { maintenance, groups, heldBackBy, pending, full, maxSize, schedules }, configurable) {
    const slow = groups.filter(({ name, idle, paused, holdsBack }) => holdsBack > 0 && !paused && (idle || name === heldBackBy));
    return [
        maintenance.pop && notice('warn', 'Pop maintenance is on. No consumer receives messages.'),
        maintenance.push && notice('warn', 'Push maintenance is on. New messages wait in the spool.'),
        full && notice('bad', `The queue is full, so pushes are refused: ${number(pending)} pending, and maxSize is ${number(maxSize)}.`,
            configurable && action('Change maxSize', () => editMaxSize(queue))),
        groups.length === 0 && pending > 0 && notice('warn', 'No consumer has read this queue yet. Start one, or check the queue name that it uses.'),
        ...groups.filter(({ paused }) => paused).map((group) => groupPauseNotice(queue, group)),
        ...slow.map((group) => holdBackNotice(queue, group)),
        schedules.count > 0 && scheduleNotice(queue, schedules),
    ];
}
