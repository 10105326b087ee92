// One consumer group in one queue: its figures, its lag over time, and its position in each partition.
import { removeGroup, seek, setGroupPaused } from '../actions/group.js';
import { deadLetterIn } from '../actions/head.js';
import { editGroupOptions } from '../actions/options.js';
import { get, path } from '../core/api.js';
import { count, duration, groupName, isReaderGroup, localTime, NONE, number, offsetText, since } from '../core/format.js';
import { isAdmin, mayWrite } from '../core/session.js';
import { action } from '../ui/dialog.js';
import { el } from '../ui/dom.js';
import { groupOptionCard } from '../ui/group_options.js';
import { holderName } from '../ui/holder.js';
import { lagHistory } from '../ui/lag_history.js';
import { listing } from '../ui/listing.js';
import { describeOptions } from '../ui/option_values.js';
import { panel } from '../ui/panel.js';
import { badge, buttons, choice, countLink, facts, field, heading, link, notice, queueLink, readerLink, time } from '../ui/parts.js';
import { textPreview } from '../ui/payload.js';
import { table } from '../ui/table.js';

const SORTS = { lag: 'Lag in messages', time: 'Lag in time', name: 'Name' };

/** @param {string | null} moment */
const ago = (moment) => (moment ? el('time', { dateTime: moment, title: localTime(moment) }, `${since(moment)} ago`) : NONE);

/** @param {Api.GroupProgress} progress */
function tiles(progress) {
    const { queueName: queue, consumerGroup, totalLag, expiredUnread } = progress;
    return facts({
        'Lag': countLink(totalLag, 'queue', { queue, consumerGroup, tab: 'diagnosis' }),
        'Oldest pending': duration(totalLag > 0 ? progress.maxTimeLag : null),
        'Partitions behind': `${number(progress.partitionsWithLag)} of ${number(progress.partitionCount)}`,
        'Last pop': ago(progress.lastPopAt),
        'Last ack': ago(progress.lastAckAt),
        'Waiting polls': progress.reader === undefined && number(progress.waitingPolls),
        'Expired unread': expiredUnread ? el('span', 'alarming', number(expiredUnread)) : null,
    }, 'tiles');
}

/** @param {Api.GroupProgress} progress */
function readerNotice({ reader, queueName }) {
    return reader !== undefined && notice('info', `The broker reads as this group, and copies the matches into ${reader}. `
        + `To end that, remove ${queueName} from the reader's option from.`, readerLink({ reader }));
}

/** @param {Api.GroupProgress} progress */
function stateNotices({ queueName, consumerGroup, paused, queuePaused, awaitsFirstPop, notSubscribed, where }) {
    return [
        where && notice('info', `This group receives only the messages that meet this condition: ${where}`),
        notSubscribed && notice('info', 'This group has only options so far. Its first pop chooses where it starts, and retention does not wait for it until then.'),
        awaitsFirstPop && notice('info', 'This group has not popped this queue yet. It keeps its place, and retention waits for it. '
            + 'It counts for maxSize and flows only where a seek has placed it.'),
        paused && notice('warn', 'This group is paused. It keeps its position, and receives no messages.',
            mayWrite() && action('Resume', () => setGroupPaused(queueName, consumerGroup, false))),
        queuePaused && notice('warn', 'The queue is paused, so none of its groups receives messages.'),
    ];
}

/** @param {Api.GroupPartition} row */
function stateCell({ state, failing, deliveredSingly, lastError }) {
    if (!state) return NONE;
    const states = [...(failing ? ['failing'] : []), state, ...(deliveredSingly ? ['delivered_singly'] : [])];
    return [
        states.flatMap((each) => [' ', badge(each)]).slice(1),
        lastError && el('div', { className: 'last-error', title: `Last error, of offset ${lastError.offset} at ${localTime(lastError.at)}` },
            textPreview(lastError.error, `Last error, of offset ${lastError.offset}`)),
    ];
}

/** Opens the list of messages at the cursor, if a message is there. @param {string} queue @param {Api.GroupPartition} row */
function cursorLink(queue, { partition, cursor, highWatermark }) {
    const text = offsetText(cursor);
    return cursor !== null && cursor < highWatermark ? link(text, 'messages', { queue, partition, toOffset: text }) : text;
}

/** @param {Api.GroupPartition} row */
function leaseText({ lease, jobs }) {
    if (!lease) return NONE;
    const held = jobs ? `${count(lease.messages, 'job')}, held up to` : `${count(lease.messages, 'message')}, held`;
    return el('span', { title: `${jobs ? 'The first lease expires' : 'Expires'} at ${localTime(lease.expiresAt)}` }, `${held} ${since(lease.acquiredAt)}`);
}

/** Jobs are set aside one by one, in the queue's diagnosis. @param {string} queue @param {string} group @param {Api.GroupPartition} row */
function partitionButtons(queue, group, row) {
    const isStuck = (row.failing || row.attempts > Number(row.lease !== null)) && !row.jobs && !isReaderGroup(group);
    return buttons(
        isStuck && (isAdmin() || !row.lease) && action('Move to dead letters', () => deadLetterIn(queue, group, row)),
        action('Seek', () => seek(queue, group, row.partition)));
}

/** @param {Record<string, string>} query @param {string} route */
function partitionListing({ queue, consumerGroup, partition: only, search = '', sort }, route) {
    return listing({
        filters: only
            ? el('p', '', `Only the partition ${only} is listed. `, link('Show all partitions', 'group', { queue, consumerGroup }))
            : [field('Search', 'search', { type: 'search', value: search, placeholder: 'Partition' }), choice('Sort by', 'sort', SORTS, sort)],
        async load(filters, page) {
            /** @type {Api.GroupProgress} */
            const { partitions, partitionCount, hasMore } = await get(route, { partition: only, ...filters, ...page });
            return { rows: partitions, total: only || filters.search ? undefined : partitionCount, more: hasMore };
        },
        render: (rows) => table(rows, [
            ['Partition', ({ partition, jobs }) => (jobs
                ? [link(partition, 'queue', { queue, consumerGroup, tab: 'jobs' }), ' ', badge('jobs')]
                : link(partition, 'queue', { queue, consumerGroup, partition }))],
            ['Cursor', (row) => cursorLink(queue, row), 'figure'],
            ['End', (row) => offsetText(row.highWatermark), 'figure'],
            ['Lag', (row) => number(row.offsetLag), 'figure'],
            ['Oldest pending', (row) => duration(row.offsetLag ? row.timeLagSeconds : null), 'figure'],
            ['State', stateCell],
            ['Attempt', (row) => (row.attempts ? number(row.attempts) : NONE), 'figure'],
            ['Lease', leaseText],
            ['Holder', (row) => holderName(row.lease?.holder)],
            ['Last ack', (row) => time(row.lastConsumedAt), 'figure'],
            mayWrite() && ['', (row) => partitionButtons(queue, consumerGroup, row), 'actions'],
        ]),
        keyOf: (row) => [row.partition, row.jobs],
        nothing: 'No partitions found.',
        live: true,
    });
}

/** @param {Record<string, string>} query */
export function groupPage(query) {
    const { queue, consumerGroup } = query;
    if (!queue || !consumerGroup) return heading('Consumer group', link('Choose a group', 'groups'));
    const route = path`consumer-groups/${consumerGroup}/queues/${queue}`;
    const pause = Object.assign(action('Pause', () => setGroupPaused(queue, consumerGroup, true)), { hidden: true });
    const history = lagHistory(`${route}/lag`, query), options = groupOptionCard();
    /** @type {Api.Option[]} */
    let described;

    /** @returns {Promise<Api.GroupProgress>} */
    async function load() {
        const [progress] = await Promise.all([get(route, { limit: 1 }), history.load()]);
        described ??= await describeOptions();
        return progress;
    }

    /** @param {Api.GroupProgress} progress */
    function render(progress) {
        pause.hidden = progress.paused;
        history.add(progress);
        if (progress.reader === undefined) options.show(progress, described);
        return el('div', 'stack group-summary', readerNotice(progress), stateNotices(progress), tiles(progress), history.charts);
    }

    return [
        heading(groupName(consumerGroup), ['Consumer group of ', queueLink(queue)], history.rangeChoice,
            isAdmin() && !isReaderGroup(consumerGroup) && action('Remove', () => removeGroup(queue, consumerGroup), 'danger'),
            mayWrite() && !isReaderGroup(consumerGroup) && action('Edit options', () => editGroupOptions(queue, consumerGroup)),
            mayWrite() && [pause, action('Seek all', () => seek(queue, consumerGroup))]),
        panel(load, render, { live: true, subject: true }),
        el('div', 'group-partitions', partitionListing(query, route)),
        options.element,
    ];
}
