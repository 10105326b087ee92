// Changes to a consumer group's position in a queue.
import { get, path, post, remove } from '../core/api.js';
import { count, groupName, localTime, number } from '../core/format.js';
import { ask } from '../ui/dialog.js';
import { el } from '../ui/dom.js';
import { choice, facts, field } from '../ui/parts.js';

/** @param {string} title @param {string} route @param {object} target @param {Api.SeekPlan} plan */
function confirmSeek(title, route, target, plan) {
    ask({
        title: `${title}?`,
        body: facts({
            'Messages skipped': number(plan.skipped),
            'Messages delivered again': number(plan.redelivered),
            'Leases ended': number(plan.leases),
            'Partitions': number(plan.partitions),
        }),
        confirm: 'Seek',
        danger: true,
        async run() {
            await post(route, target);
            return 'Moved the group.';
        },
    });
}

/** @param {string} queue @param {string} group @param {string} [partition] all if absent */
export function seek(queue, group, partition) {
    const route = `${path`consumer-groups/${group}/queues/${queue}`}${partition ? path`/partitions/${partition}` : ''}/seek`;
    const title = `Seek ${groupName(group)} in ${queue}${partition ? ` / ${partition}` : ''}`;
    const position = choice('Move to', 'position', { time: 'A point in time', start: 'The oldest stored message', end: 'The end, skipping everything pending' });
    const moment = field('Local time', 'time', { type: 'datetime-local', step: '1', value: localTime(Date.now() - 3_600_000) });
    position.onchange = () => {
        moment.hidden = position.querySelector('select')?.value !== 'time';
    };
    ask({
        title,
        body: [position, moment],
        confirm: 'Preview',
        async run(values) {
            if (values.position === 'time' && !values.time) throw new Error('Enter a time.');
            const target = values.position === 'end' ? { toEnd: true } : { timestamp: new Date(values.position === 'start' ? 0 : values.time) };
            const plan = await post(route, { ...target, dryRun: true });
            return () => confirmSeek(title, route, target, plan);
        },
    });
}

/** @param {string} queue @param {string} group */
export async function removeGroup(queue, group) {
    /** @type {Api.Why} */
    const why = await get(path`resources/queues/${queue}/why`, { consumerGroup: group, limit: 1 });
    const found = why.groups.find(({ name }) => name === group);
    if (!found) throw new Error('The group no longer consumes this queue.');
    ask({
        title: `Remove ${groupName(group)} from ${queue}?`,
        body: `The group loses its position, with ${count(found.pending, 'message')} pending. `
            + 'Retention no longer waits for it. Stop its consumers first, because the next pop creates it again.',
        confirm: 'Remove',
        danger: true,
        async run() {
            await remove(path`consumer-groups/${group}/queues/${queue}`);
            return 'Removed the group.';
        },
    });
}

/** @param {Api.Cursor} cursor @param {string} transactionId of its next message */
export function deadLetterHead({ partitionId, consumerGroup, pending }, transactionId) {
    ask({
        title: 'Move 1 message to the dead letters?',
        body: [
            el('p', '', `${groupName(consumerGroup)} skips ${transactionId} and continues with the ${count(pending - 1, 'message')} behind it. `
                + 'You can replay it later.'),
            field('Reason', 'error', { value: 'Moved by an operator', required: true }),
        ],
        confirm: 'Move',
        danger: true,
        async run({ error }) {
            await post(path`messages/${partitionId}/${transactionId}/dlq`, { consumerGroup, error });
            return 'Moved 1 message to the dead letters.';
        },
    });
}
