// Changes to a queue.
import { address } from '../core/address.js';
import { get, path, post, remove } from '../core/api.js';
import { count } from '../core/format.js';
import { checkJson } from '../core/json.js';
import { isAdmin } from '../core/session.js';
import { ask, toast } from '../ui/dialog.js';
import { el } from '../ui/dom.js';
import { field, notice, textField } from '../ui/parts.js';

/** @param {string} queue @returns {Promise<Api.Queue>} */
export const loadQueue = (queue) => get(path`resources/queues/${queue}`, { limit: 1 });

export function pushMessage(toQueue = '') {
    ask({
        title: 'Push a test message',
        body: [
            el('p', 'muted', 'Consumers receive it like any other message. A new queue or partition is created.'),
            field('Queue', 'queue', { value: toQueue, required: true }),
            field('Partition', 'partition', { value: 'Default', required: true }),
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

/** Sends only what the user changed, so that someone else's change to another option survives. @param {string} queue */
export async function editOptions(queue) {
    const { options, totals } = await loadQueue(queue);
    const override = options.protected === true;
    if (override && !isAdmin()) throw new Error('This queue is protected. Only an admin can change its options.');
    ask({
        title: `Options of ${queue}`,
        body: [
            textField('Options (null restores a default)', 'text', JSON.stringify(options, null, 2), 16),
            notice('warn', `Options that delete messages, such as retention, also apply to the ${count(totals.total, 'message')} already stored.`),
            override && notice('warn', 'This queue is protected. Saving overrides the protection for this change.'),
        ],
        confirm: override ? 'Override and save' : 'Save',
        async run({ text }) {
            const edited = JSON.parse(checkJson('The text', text));
            if (!text.trimStart().startsWith('{')) throw new Error('The options must be a JSON object.');
            const changes = Object.entries(edited).filter(([name, value]) => JSON.stringify(value) !== JSON.stringify(options[name]));
            const saved = await post('configure', { queue, options: Object.fromEntries(changes), ...(override && { override }) });
            if (saved.options.protected && !override && !edited.protected) throw new Error('The queue was protected meanwhile, and nothing was saved.');
            return 'Saved the options.';
        },
    });
}

/** @param {string} queue */
export async function clearQueue(queue) {
    const { totals } = await loadQueue(queue);
    ask({
        title: `Clear ${queue}?`,
        body: `This deletes ${count(totals.total, 'message')} and any that arrive before you confirm. Groups and dead letters stay. It cannot be undone.`,
        confirm: 'Clear',
        danger: true,
        run: async () => `Deleted ${count((await remove(path`queues/${queue}/clear`)).cleared, 'message')}.`,
    });
}

/** @param {string} queue */
export async function deleteQueue(queue) {
    const { totals } = await loadQueue(queue);
    ask({
        title: `Delete ${queue}?`,
        body: `This deletes the queue with ${count(totals.total, 'message')}, ${count(totals.deadLetter, 'dead letter')}, `
            + 'its groups and its timers. It cannot be undone.',
        confirm: 'Delete',
        danger: true,
        async run() {
            await remove(path`resources/queues/${queue}`);
            return () => {
                toast(`Deleted ${queue}.`);
                location.hash = address('queues');
            };
        },
    });
}
