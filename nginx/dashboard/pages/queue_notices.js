// The top of a queue's diagnosis: what affects the whole queue or a whole group.
import { removeGroup, setGroupPaused } from '../actions/group.js';
import { editMaxSize } from '../actions/options.js';
import { get, path } from '../core/api.js';
import { FLOW_REMEDY, isAlarm, stopsJobs, withoutRepeats } from '../core/findings.js';
import { brokerText, capitalized, count, groupPhrase, localTime } from '../core/format.js';
import { isAdmin, mayWrite, session } from '../core/session.js';
import { action } from '../ui/dialog.js';
import { panel } from '../ui/panel.js';
import { badge, link, notice } from '../ui/parts.js';
import { isAboutReader, readerNotice } from './queue_route.js';

/** @param {string} group */
const subject = (group) => capitalized(groupPhrase(group, 'the group '));

/** Removal is offered here only for an idle group: the consumers of any other would create it again.
 * @param {string} queue @param {Api.WhyGroup} group */
function holdBackNotice(queue, { name, idle, holdsBack, holdsRetention, lastActiveAt }) {
    const text = `${subject(name)} holds back ${count(holdsBack, 'message')} `
        + `that all other groups have finished${holdsRetention ? ', and retention waits for it' : ''}.`;
    if (!idle) return notice('info', text);
    return notice('warn', `${text} It is idle${lastActiveAt ? `, and was last active at ${localTime(lastActiveAt)}` : ''}. Remove it only if it is no longer used.`,
        isAdmin() && action('Remove group', () => removeGroup(queue, name)));
}

/** @param {string} queue @param {Api.WhyGroup} group */
function groupPauseNotice(queue, { name, pending }) {
    return notice('warn', `${subject(name)} is paused, with ${count(pending, 'message')} pending.`,
        mayWrite() && action('Resume group', () => setGroupPaused(queue, name, false)));
}

/** @param {string} queue @param {Api.Why['schedules']} schedules */
function scheduleNotice(queue, { count: amount, capped, paused, nextAt }) {
    const state = [paused > 0 && `Paused: ${paused}.`, nextAt && `The next tick is at ${localTime(nextAt)}.`].filter(Boolean).join(' ');
    return notice('info', `This queue has ${capped ? 'at least ' : ''}${count(amount, 'schedule')}. ${state}`,
        link('Show', 'schedules', { queue }));
}

/** @param {string} queue @param {Api.Why['findings'][number]} finding @param {boolean} configurable */
function findingNotice(queue, { state, explanation, remedy, consumerGroup, flowKey, schedules, queue: other }, configurable, tab = '') {
    if (state === 'paused') return false; // the page says so above its tabs
    return notice(isAlarm({ state }) || ['expired_unread', 'no_key'].includes(state) ? 'bad' : state === 'flow_held' ? 'info' : 'warn', [badge(state), ` ${brokerText(explanation)} ${state === 'flow_blocked' ? FLOW_REMEDY : remedy}`], [
        state === 'full' && configurable && action('Change maxSize', () => editMaxSize(queue)),
        consumerGroup && isAdmin() && action('Remove group', () => removeGroup(queue, consumerGroup)),
        state === 'no_consumer' && link('Compare the queues', 'queues', { sort: 'name' }),
        state === 'no_worker' && (tab === 'workers' ? link('See the ready jobs', 'queue', { queue, state: 'ready' }) : link('See its job workers', 'queue', { queue, tab: 'workers' })),
        state === 'worker_stuck' && tab !== 'workers' && link('See its job workers', 'queue', { queue, tab: 'workers' }),
        schedules && link('See its schedules', 'schedules', { queue }),
        state === 'flow_held' && link('See the held jobs', 'queue', { queue, state: 'held' }),
        other && other !== queue && link('Open that queue', 'queue', { queue: other }),
        flowKey && !session.caller?.confined && link('Open the flow', 'flow', { key: flowKey }),
        state.startsWith('schedules_') && link('Show', 'schedules', { queue }),
    ]);
}

/** @param {{state: string}} finding */
const isUrgent = (finding) => stopsJobs(finding) || ['expired_unread', 'no_key'].includes(finding.state);

/** The findings that stop or lose its jobs, for a job queue's other tabs. The tab itself reports a broker that does not answer. @param {string} queue @param {string} tab */
export function queueAlarms(queue, tab) {
    /** @type {() => Promise<Pick<Api.Why, 'findings'>>} */
    const load = () => get(path`resources/queues/${queue}/why`, { limit: 1 }).catch(() => ({ findings: [] }));
    const element = panel(load, ({ findings }) => findings.filter(isUrgent).map((finding) => (
        isAboutReader(finding) ? readerNotice(queue, finding, false) : findingNotice(queue, finding, false, tab))), { live: true });
    element.classList.add('alarms');
    return element;
}

/** @param {string} queue @param {Api.Why} why @param {boolean} configurable the user may change the options */
export function queueNotices(queue, { maintenance, findings, groups, heldBackBy, pending, schedules }, configurable) {
    const slow = groups.filter(({ name, idle, paused, holdsBack }) => holdsBack > 0 && !paused && (idle || name === heldBackBy));
    const unread = groups.every(({ awaitsFirstPop }) => awaitsFirstPop) && pending > 0 && !findings.some(({ state }) => ['no_consumer', 'no_worker', 'starved'].includes(state));
    return [
        maintenance.pop && notice('warn', 'Pop maintenance is on. No consumer receives messages.'),
        maintenance.push && notice('warn', 'Push maintenance is on. New messages wait in the spool. A host without one refuses them.'),
        ...withoutRepeats(findings).map((finding) => (isAboutReader(finding) ? readerNotice(queue, finding, configurable) : findingNotice(queue, finding, configurable))),
        unread && notice('warn', 'No consumer has read this queue yet. Start one, or check the queue name that it uses.'),
        ...groups.filter(({ paused }) => paused).map((group) => groupPauseNotice(queue, group)),
        ...slow.map((group) => holdBackNotice(queue, group)),
        schedules.count > 0 && schedules.overdue === 0 && scheduleNotice(queue, schedules),
    ];
}
