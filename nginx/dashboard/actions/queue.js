// Changes to a queue.
import { address } from '../core/address.js';
import { ApiError, get, path, post, remove } from '../core/api.js';
import { count } from '../core/format.js';
import { checkJson } from '../core/json.js';
import { ask, toast } from '../ui/dialog.js';
import { el } from '../ui/dom.js';
import { cursorEffects, field, notice, textField } from '../ui/parts.js';

/** @param {string} queue @returns {Promise<Api.Queue>} */
export const loadQueue = (queue) => get(path`resources/queues/${queue}`, { limit: 1 });

/** @param {Api.Queue} queue @param {string} group */
export const ownOptionsOf = ({ groupOptions = {} }, group) => (Object.hasOwn(groupOptions, group) ? groupOptions[group] : undefined);

export function pushMessage(toQueue = '', toPartition = '') {
    ask({
        title: 'Push a test message',
        body: [
            el('p', 'muted', 'Consumers receive it like any other message. A new queue or partition is created.'),
            field('Queue', 'queue', { value: toQueue, required: true }),
            field('Partition', 'partition', { value: toPartition || 'Default', required: true }),
            textField('Payload', 'payload', '{"test": true}'),
        ],
        confirm: 'Push',
        async run({ queue, partition, payload }) {
            // The payload goes as typed, so that its numbers are not rounded.
            const item = `{"queue":${JSON.stringify(queue)},"partition":${JSON.stringify(partition)},"payload":${checkJson('The payload', payload)}}`;
            const [{ status, error }] = await post('push', `{"items":[${item}]}`);
            if (status !== 'queued' && status !== 'buffered') throw new Error(error ?? `The message was not stored: ${status}.`);
            return `The message is ${status}.`;
        },
    });
}

/** The broker stops counting at 10,000. @param {number} held */
const heldText = (held = 0) => (held > 0 ? `, ${held >= 10000 ? 'at least ' : ''}${count(held, 'held job')}` : '');

/** @param {string} queue */
export async function clearQueue(queue) {
    const { totals, held } = await loadQueue(queue);
    ask({
        title: `Clear ${queue}?`,
        body: [
            el('p', '', `This deletes ${count(totals.total, 'message')}${heldText(held)} and any that arrive before you confirm. Groups and dead letters stay. It cannot be undone.`),
            cursorEffects({ skipped: totals.pending, redelivered: 0 }),
        ],
        confirm: 'Clear',
        danger: true,
        run: async () => `Deleted ${count((await remove(path`queues/${queue}/clear`)).cleared, 'message')}.`,
    });
}

/** Resolves to the step that follows the dialog. @param {string} queue @param {{force?: boolean}} [query] */
async function sendDeletion(queue, query) {
    await remove(path`resources/queues/${queue}`, query);
    return () => {
        toast(`Deleted ${queue}.`);
        location.hash = address('queues');
    };
}

/** @param {string} queue @param {string} refusal the broker's answer to the plain deletion */
function deleteSource(queue, refusal) {
    ask({
        title: `Delete the source ${queue}?`,
        body: [
            notice('bad', `Nothing was deleted: ${refusal}.`),
            el('p', '', 'A forced deletion also removes the queue from the sources of its readers. They keep their copies, and miss what they have not read yet.'),
        ],
        confirm: 'Delete anyway',
        danger: true,
        run: () => sendDeletion(queue, { force: true }),
    });
}

/** @param {string} queue */
export async function deleteQueue(queue) {
    const { totals, held } = await loadQueue(queue);
    ask({
        title: `Delete ${queue}?`,
        body: `This deletes the queue with ${count(totals.total, 'message')}${heldText(held)}, ${count(totals.deadLetter, 'dead letter')}, `
            + 'its groups, timers and schedules. It cannot be undone.',
        confirm: 'Delete',
        danger: true,
        async run() {
            try {
                return await sendDeletion(queue);
            } catch (refusal) {
                if (!(refusal instanceof ApiError && refusal.answer.code === 'has_readers')) throw refusal;
                return () => deleteSource(queue, refusal.message);
            }
        },
    });
}
