// Changes to a consumer group of a queue: its position, its pause and its removal.
import { get, path, post, remove } from '../core/api.js';
import { count, groupPhrase, localTime, number, offsetText } from '../core/format.js';
import { ask } from '../ui/dialog.js';
import { el } from '../ui/dom.js';
import { choice, cursorEffects, facts, field, notice } from '../ui/parts.js';
import { loadQueue, ownOptionsOf } from './queue.js';

/** @param {string} title @param {string} route @param {object} target @param {Api.SeekPlan} plan */
function confirmSeek(title, route, target, plan) {
    ask({
        title: `${title}?`,
        body: cursorEffects(plan, {
            'Next offset': plan.targetOffset !== undefined && offsetText(plan.targetOffset),
            'Leases ended': number(plan.leases),
            'Partitions': plan.targetOffset === undefined && number(plan.partitions),
        }),
        confirm: 'Seek',
        danger: true,
        async run() {
            /** @type {Api.Effects} Running consumers may have changed the counts since the plan. */
            const { skipped, redelivered } = await post(`${route}?counts=true`, target);
            return `Moved the group. Skipped: ${number(skipped)}. Delivered again: ${number(redelivered)}.`;
        },
    });
}

/** @param {string} queue @param {string} group @param {{partition: string, offset: number}} place */
export async function seekToOffset(queue, group, { partition, offset }) {
    const route = path`consumer-groups/${group}/queues/${queue}/partitions/${partition}/seek`;
    const plan = await post(route, { offset, dryRun: true });
    confirmSeek(`Seek ${groupPhrase(group)} in ${queue} / ${partition}`, route, { offset }, plan);
}

/** The body of the seek that the dialog's values describe. The broker checks the offset. @param {Record<string, string>} values */
function seekTarget({ position, time, offset }) {
    if (position === 'end') return { toEnd: true };
    if (position === 'start') return { timestamp: new Date(0) };
    if (position === 'offset') {
        if (!offset.trim()) throw new Error('Enter an offset.');
        return { offset: offset.trim() };
    }
    if (!time) throw new Error('Enter a time.');
    return { timestamp: new Date(time) };
}

/** Where the group stands, and where it can go.
 * @param {Api.GroupPartition} row @param {boolean} named jobs share the name Default with another partition */
function offsetFacts({ partition, jobs, cursor, logStartOffset, highWatermark }, named) {
    const stored = logStartOffset === highWatermark ? 'None' : `${logStartOffset} to ${highWatermark - 1}`;
    return facts({
        'Partition': named && `${partition}${jobs ? ' (jobs)' : ''}`,
        'Cursor': offsetText(cursor),
        'Stored offsets': stored,
        'End': offsetText(highWatermark),
    }, 'inline');
}

/** @param {string} queue @param {string} group @param {string} [partition] all if absent */
export async function seek(queue, group, partition) {
    const groupRoute = path`consumer-groups/${group}/queues/${queue}`;
    /** @type {Api.GroupPartition[]} The page that offers the seek may be seconds old. */
    const rows = partition ? (await get(groupRoute, { partition })).partitions : [];
    const route = `${groupRoute}${partition ? path`/partitions/${partition}` : ''}/seek`;
    const title = `Seek ${groupPhrase(group)} in ${queue}${partition ? ` / ${partition}` : ''}`;
    const position = choice('Move to', 'position', {
        time: 'A point in time',
        ...(partition && { offset: 'An offset' }),
        start: 'The oldest stored message',
        end: 'The end, skipping everything pending',
    });
    const moment = field('Local time', 'time', { type: 'datetime-local', step: '1', value: localTime(Date.now() - 3_600_000) });
    const offset = field('Offset', 'offset', { inputMode: 'numeric', placeholder: 'Of the next message to receive' });
    offset.hidden = true;
    position.onchange = () => {
        const chosen = position.querySelector('select')?.value;
        moment.hidden = chosen !== 'time';
        offset.hidden = chosen !== 'offset';
    };
    ask({
        title,
        body: [rows.map((row) => offsetFacts(row, rows.length > 1)), position, moment, offset],
        confirm: 'Preview',
        async run(values) {
            const target = seekTarget(values);
            const plan = await post(route, { ...target, dryRun: true });
            return () => confirmSeek(title, route, target, plan);
        },
    });
}

/** @param {Api.WhyGroup} group */
function inUseWarning({ paused, leases, lastActiveAt }) {
    const signs = [paused && 'is paused', leases > 0 && `holds ${count(leases, 'lease')}`, lastActiveAt && `was last active at ${localTime(lastActiveAt)}`]
        .filter(Boolean).join(' and ');
    return `This group may be in use${signs && `: it ${signs}`}. `
        + 'Removing it can make its consumers process messages twice or miss them, and does not get rid of a failing message.';
}

/** @param {Api.WhyGroup} group */
function removalEffects(group) {
    return [
        !group.idle && notice('bad', inUseWarning(group)),
        el('p', '', `The group loses its position, with ${count(group.pending, 'message')} pending. Retention no longer waits for it.`),
        el('p', '', 'Stop its consumers first. The next pop creates the group again, with this result:'),
        facts({ 'Messages skipped': number(group.skippedIfRemoved), 'Messages delivered again': `${group.removalExact ? '' : 'up to '}${number(group.redeliveredIfRemoved)}` }),
    ];
}

/** @param {string} queue @param {string} group */
export async function removeGroup(queue, group) {
    /** @type {[Api.Why, Api.Queue]} */
    const [why, stored] = await Promise.all([get(path`resources/queues/${queue}/why`, { consumerGroup: group, limit: 1 }), loadQueue(queue)]);
    const found = why.groups.find(({ name }) => name === group), ownOptions = ownOptionsOf(stored, group);
    if (!found && !ownOptions) throw new Error('The group no longer consumes this queue.');
    ask({
        title: `Remove ${groupPhrase(group)} from ${queue}?`,
        body: [
            found && removalEffects(found),
            ownOptions && el('p', '', `Its own options are deleted: ${Object.keys(ownOptions).join(', ')}.`),
        ],
        confirm: found?.idle === false ? 'Remove anyway' : 'Remove',
        danger: true,
        async run() {
            await remove(path`consumer-groups/${group}/queues/${queue}`);
            return 'Removed the group.';
        },
    });
}

/** @param {string} queue @param {string} group @param {boolean} paused */
export function setGroupPaused(queue, group, paused) {
    const verb = paused ? 'Pause' : 'Resume';
    ask({
        title: `${verb} ${groupPhrase(group)} in ${queue}?`,
        body: paused ? 'The group receives no messages until you resume it. It keeps its position, and its consumers can finish what they have leased.'
            : 'The group continues from its position.',
        confirm: verb,
        async run() {
            await post(path`consumer-groups/${group}/queues/${queue}/${verb.toLowerCase()}`, {});
            return `${verb}d the group.`;
        },
    });
}
