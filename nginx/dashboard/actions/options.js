// Creates a queue, changes its options or those of a group, and pauses it.
import { address } from '../core/address.js';
import { path, postWithWarning } from '../core/api.js';
import { count, groupPhrase } from '../core/format.js';
import { isAdmin, mayWrite } from '../core/session.js';
import { ask, report } from '../ui/dialog.js';
import { el } from '../ui/dom.js';
import { newQueueFields, optionFields } from '../ui/option_fields.js';
import { describeOptions } from '../ui/option_values.js';
import { refresh } from '../ui/panel.js';
import { field, notice } from '../ui/parts.js';
import { configureWithConsent } from './deletions.js';
import { loadQueue, ownOptionsOf } from './queue.js';

/** Only an admin changes a protected queue. @param {Api.Queue['options']} options */
export const mayConfigure = (options) => (options.protected ? isAdmin() : mayWrite());

/** Asks for a change of options. On a protected queue, confirming overrides the protection.
 * The broker refuses the change if someone else has changed one of the same options meanwhile.
 * @param {string} queue
 * @param {Api.Queue['options']} stored
 * @param {object} question
 * @param {string} question.title
 * @param {import('../ui/dom.js').Content} question.body
 * @param {string} question.confirm
 * @param {() => Record<string, unknown>} question.changes
 * @param {string} question.result
 * @param {string} [question.group] whose options change, in place of the queue's
 * @param {Record<string, unknown>} [question.shown] the group's own options */
function askToConfigure(queue, stored, { title, body, confirm, changes, result, group, shown = stored }) {
    const override = stored.protected === true;
    if (!mayConfigure(stored)) throw new Error('This queue is protected. Only an admin can change its options.');
    ask({
        title,
        body: [override && notice('warn', 'This queue is protected. Confirming overrides the protection for this change.'), el('div', 'stack', body)],
        confirm: override ? `Override and ${confirm.toLowerCase()}` : confirm,
        async run() {
            if (Object.keys(changes()).length === 0) return 'Nothing was changed.';
            // configure answers 200 for a protected queue that it left alone.
            const current = await loadQueue(queue);
            if (current.options.protected && !override) throw new Error('The queue was protected meanwhile, and nothing was saved.');
            const options = changes(), expect = Object.fromEntries(Object.keys(options).map((name) => [name, shown[name] ?? null]));
            const request = { options, expect, ...(override && { override }) };
            const { warning } = await (group === undefined
                ? configureWithConsent({ queue, ...request })
                : postWithWarning(path`consumer-groups/${group}/queues/${queue}/configure`, request));
            return () => {
                report(result, warning);
                refresh();
            };
        },
    });
}

export async function createQueue() {
    const { element, changes } = newQueueFields(await describeOptions());
    ask({
        title: 'Create a queue',
        body: [field('Name', 'queue', { required: true }), el('p', 'muted', 'An empty field takes the default.'), element],
        confirm: 'Create',
        async run(values) {
            const queue = values.queue.trim();
            if (!queue) throw new Error('The queue needs a name.');
            const { warning } = await configureWithConsent({ queue, mode: 'create', options: changes() });
            return () => {
                addEventListener('hashchange', () => report(`Created ${queue}.`, warning), { once: true });
                location.hash = address('queue', { queue, tab: 'options' });
            };
        },
    });
}

/** @param {string} queue
 * @param {object} [part] narrows the form to one task
 * @param {string} part.title
 * @param {string} part.purpose
 * @param {string[]} part.names
 * @param {Record<string, unknown>} [part.proposed] */
export async function editOptions(queue, part) {
    const [described, { options, totals }] = await Promise.all([describeOptions(), loadQueue(queue)]);
    const { element, changes } = optionFields(described, options, part);
    const purpose = part?.purpose ?? 'An empty number restores the default. Durations and sizes take units, such as 7d or 5GB. '
        + `Options that delete messages, such as retention, also apply to the ${count(totals.total, 'message')} already stored.`;
    askToConfigure(queue, options, {
        title: `${part?.title ?? 'Options'} of ${queue}`,
        body: [el('p', '', purpose), element],
        confirm: 'Save',
        changes,
        result: 'Saved the options.',
    });
}

/** @param {string} queue @param {string} group
 * @param {{names: string[], proposed: Record<string, unknown>}} [part] narrows the form to one task */
export async function editGroupOptions(queue, group, part) {
    const [described, stored] = await Promise.all([describeOptions(), loadQueue(queue)]);
    const inherited = described.filter(({ perGroup }) => perGroup)
        .map((option) => ({ ...option, default: stored.options[option.name] ?? option.default, inherits: true }));
    const shown = ownOptionsOf(stored, group) ?? {};
    const { element, changes } = optionFields(inherited, shown, part);
    askToConfigure(queue, stored.options, {
        title: `Options of ${groupPhrase(group)} in ${queue}`,
        body: [el('p', '', "A value applies only to this group. An empty field inherits the queue's value."), element],
        confirm: 'Save',
        changes,
        result: 'Saved the options.',
        group,
        shown,
    });
}

/** @param {string} queue */
export const editLimits = (queue) => editOptions(queue, {
    title: 'Limits',
    purpose: 'Each group is counted separately. An empty field means no limit.',
    names: ['maxConcurrency', 'rateLimit'],
});

/** @param {string} queue */
export const editMaxSize = (queue) => editOptions(queue, {
    title: 'Size limit',
    purpose: 'Producers can push again once fewer messages than this are pending.',
    names: ['maxSize'],
});

/** @param {string} queue */
export const editSources = (queue) => editOptions(queue, {
    title: 'Sources',
    purpose: 'A change applies to the messages that a source stores afterwards. Without a source, the queue keeps what has arrived.',
    names: ['from', 'where', 'partitionBy', 'start', 'dedupBy'],
});

const DELIVERY_LIMIT = { names: ['maxDeliveries'], proposed: { maxDeliveries: 2 } };

/** @param {string} queue @param {string} group */
export const setOwnMaxDeliveries = (queue, group) => editGroupOptions(queue, group, DELIVERY_LIMIT);

/** @param {string} queue */
export const setMaxDeliveries = (queue) => editOptions(queue, {
    title: 'Delivery limit',
    purpose: 'After this many expired leases, the batch is delivered one message at a time. A message whose own leases expire as often '
        + 'becomes a dead letter, or is dropped if dead letters are off. '
        + 'This applies to every group without a limit of its own, and a slow consumer counts like a crashed one.',
    ...DELIVERY_LIMIT,
});

/** Whether a job queue still has the spread that 0.4.0 gave it. @param {Api.Queue['options']} options */
export const spreadsJobs = ({ profile, spread, leaseScope }) => profile === 'jobs' && spread === 1024 && !leaseScope;

/** @param {string} queue */
export async function leaseEachJob(queue) {
    askToConfigure(queue, (await loadQueue(queue)).options, {
        title: `Set spread=null on ${queue}?`,
        body: 'New jobs are then leased one by one, in push order. Stored jobs drain from their partitions, and a repeated push of one '
            + 'of them is no longer recognised.',
        confirm: 'Save',
        changes: () => ({ spread: null }),
        result: 'Saved the options.',
    });
}

/** @param {string} queue @param {boolean} paused */
export async function setQueuePaused(queue, paused) {
    const { options, totals } = await loadQueue(queue), verb = paused ? 'Pause' : 'Resume';
    askToConfigure(queue, options, {
        title: `${verb} ${queue}?`,
        body: paused ? 'No group receives messages until you resume the queue. Pushes continue, and consumers can finish what they have leased.'
            : `Delivery continues with ${count(totals.pending, 'message')} pending. A group that was paused by itself stays paused.`,
        confirm: verb,
        changes: () => ({ paused }),
        result: `${verb}d ${queue}.`,
    });
}
