// Replay and purge. Both leave alone the dead letters that arrive after the count was shown.
import { get, path, post, remove } from '../core/api.js';
import { count, groupName, number } from '../core/format.js';
import { ask } from '../ui/dialog.js';
import { el } from '../ui/dom.js';
import { facts, notice } from '../ui/parts.js';

/** @typedef {{queue: string, reason?: string, cause?: string, consumerGroup?: string, partition?: string}} Filter */

const REPLAY_WARNING = 'Every group of the queue receives a replayed message, including groups that have already processed it. '
    + 'One copy replaces the dead letters of all these groups. '
    + 'A job with a receipt keeps its id, and returns only to the group in which it died.';

/** Asks who receives the replay. @param {...HTMLElement} more what else to show for a replay to all groups */
function receivers(...more) {
    const forOne = el('p', '', 'A message returns under its own id, with all its retries, and only to the group that failed it.');
    const forAll = el('div', '', ...more, notice('warn', REPLAY_WARNING));
    const box = el('input', { type: 'checkbox', onchange: update });
    function update() {
        forAll.hidden = !box.checked;
        forOne.hidden = box.checked;
    }
    update();
    return {
        element: el('div', 'stack', forOne, forAll, el('label', 'tick', box, 'To every group, under a new id')),
        choice: () => ({ onlyFailedGroup: !box.checked, keepId: !box.checked }),
    };
}

/** @param {Filter} filter */
const describe = (filter) => ({ Queue: filter.queue, Cause: filter.cause, Reason: filter.reason, Group: filter.consumerGroup && groupName(filter.consumerGroup), Partition: filter.partition });

/** @param {Filter} filter */
export async function replayAll(filter) {
    /** @type {Api.Replay} */
    const plan = await post('dlq/replay', { ...filter, dryRun: true });
    const { element, choice } = receivers(facts({ 'Delivered to': plan.groups.map(groupName).join(', ') }));
    let replayed = 0;
    ask({
        title: `Replay ${count(plan.remaining, 'dead letter')}?`,
        body: [facts(describe(filter)), element],
        confirm: 'Replay',
        async run(_, progress) {
            let step = plan;
            do {
                step = await post('dlq/replay', { ...filter, ...choice(), to: plan.to, startAt: step.next });
                replayed += step.replayed;
            } while (step.remaining > 0 && step.replayed > 0 && progress(`Replayed ${number(replayed)} of ${number(plan.remaining)}…`));
            return `Replayed ${count(replayed, 'dead letter')}.`
                + (step.remaining > 0 ? ` Left: ${number(Math.max(step.remaining, plan.remaining - replayed))}.` : '')
                + (step.withoutGroup ? ` Left until their group reads the queue again: ${number(step.withoutGroup)}.` : '')
                + (step.unreadable > 0 ? ` Left without a readable payload: ${number(step.unreadable)}.` : '')
                + (step.expired ? ` Of those, the payload had expired: ${number(step.expired)}.` : '');
        },
    });
}

/** @param {Api.DeadLetter} letter */
export function replayOne({ id, queue, transactionId }) {
    const { element, choice } = receivers();
    ask({
        title: 'Replay 1 dead letter?',
        body: [facts({ Queue: queue, Message: transactionId }), element],
        confirm: 'Replay',
        async run() {
            await post(path`dlq/${id}/replay`, choice());
            return 'Replayed 1 dead letter.';
        },
    });
}

/** @param {Filter} filter */
export async function purge(filter) {
    /** @type {{total: number, messages: Api.DeadLetter[]}} */
    const { total, messages: [newest] } = await get('dlq', { ...filter, count: true, limit: 1 });
    if (!newest) throw new Error('These dead letters are already gone.');
    ask({
        title: `Purge ${count(total, 'dead letter')}?`,
        body: [facts(describe(filter)), notice('warn', 'Purged dead letters cannot be replayed or restored.')],
        confirm: 'Purge',
        danger: true,
        run: async () => `Purged ${count((await remove('dlq', { ...filter, to: newest.failedAt })).deleted, 'dead letter')}.`,
    });
}
