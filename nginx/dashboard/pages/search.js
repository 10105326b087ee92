// Finds messages. The broker searches in bounded steps, and this page asks for one after the other.
import { updateAddress } from '../core/address.js';
import { get, mayPass } from '../core/api.js';
import { bytes, count, errorText, groupName, NONE, number, offsetText } from '../core/format.js';
import { jobOffset, placeOf } from '../core/jobs.js';
import { MIN_PAUSE_MS } from '../core/pace.js';
import { el, fill } from '../ui/dom.js';
import { jobLink, jobOrMessageLink } from '../ui/job_parts.js';
import { exactFilter, queueFilter } from '../ui/listing.js';
import { badge, button, empty, field, formValues, groupLink, heading, link, notice, queueLink, time } from '../ui/parts.js';
import { payloadPreview } from '../ui/payload.js';
import { table } from '../ui/table.js';

/** A search waits for the user after this many more messages, so that a common word does not fill the browser. */
const HITS_PER_RUN = 50;

/** @param {Api.HitTimer} timer */
function timerState({ state, runAt, consumerGroup }) {
    return [
        el('div', 'group-state', badge(state), ' ', consumerGroup && groupName(consumerGroup)),
        runAt && el('div', 'muted', time(runAt)),
    ];
}

/** @param {Api.Hit} hit */
function groupStates({ queue, partition, partitionId, groups, moreGroups }) {
    const place = jobOffset(partitionId ?? '') < 0 ? { queue, partition } : { queue };
    if (groups.length === 0) return el('span', 'muted', 'No consumer yet');
    return [
        ...groups.map(({ name, state, reason }) => el('div', { className: 'group-state', title: reason ?? '' }, badge(state), ' ',
            state === 'dead_letter' ? link(groupName(name), 'dead-letters', { ...place, consumerGroup: name }) : groupLink(queue, name, place.partition))),
        moreGroups && el('div', 'muted', 'and more groups'),
    ];
}

/** @param {Api.Hit} hit @param {Api.HitTimer} timer */
function timerLink({ queue, partition, transactionId, createdAt }, { isJob, timerKey, consumerGroup, cancelledId }) {
    if (isJob && transactionId) return jobLink(transactionId, { queue, consumerGroup, ...placeOf({ partition, cancelledId, createdAt }) });
    return link(transactionId ?? NONE, 'timers', { queue, key: timerKey });
}

/** The message is gone, so only a group that has the replay can show it. @param {Api.Hit} hit */
function replayLink({ queue, partition, partitionId, offset, transactionId, groups }) {
    const consumerGroup = groups.find(({ state }) => !['completed', 'skipped'].includes(state))?.name;
    const place = { queue, partition, consumerGroup };
    const isJob = jobOffset(partitionId ?? '') >= 0;
    const id = transactionId ?? NONE;
    return [isJob ? jobLink(id, { ...place, offset }) : link(id, 'queue', place), el('div', 'muted', 'Only the replay is left')];
}

/** @param {Api.Hit} hit */
function hitLink(hit) {
    const { inLog, queue, partition, partitionId, transactionId } = hit;
    if (hit.timer) return timerLink(hit, hit.timer);
    if (hit.inReplay) return replayLink(hit);
    if (inLog && partitionId) return jobOrMessageLink({ queue, partitionId, transactionId, offset: hit.offset });
    return [link(transactionId ?? NONE, 'dead-letters', { queue, partition }), el('div', 'muted', 'Only the dead letter is left')];
}

/** @param {Api.Hit} hit */
const hitPayload = (hit) => (hit.dataOmitted ? `Too large to list: ${bytes(hit.dataBytes ?? 0)}` : payloadPreview(hit, 'data'));

/** @param {Api.SearchStep['unreadable']} unreadable */
function unreadableNotice({ encrypted, damaged }) {
    const parts = [encrypted > 0 && `${count(encrypted, 'message')} that this host cannot decrypt`, damaged > 0 && count(damaged, 'damaged message')];
    return encrypted + damaged > 0 && notice('warn', `The result may be incomplete. The search could not read ${parts.filter(Boolean).join(' and ')}.`);
}

/** @param {Api.Hit[]} hits */
const hitTable = (hits) => table(hits, [
    ['Message', hitLink],
    ['Queue', (row) => [queueLink(row.queue), el('div', 'muted', row.partition)]],
    ['Offset', (row) => offsetText(row.offset), 'figure'],
    ['Groups', (row) => (row.timer ? timerState(row.timer) : groupStates(row))],
    ['Pushed', (row) => time(row.createdAt)],
    ['Payload', hitPayload],
]);

/** A timer that fires or is cancelled during the search can be found again, with its newer state.
 * A replay for one group adds no message, so a later hit with its id is its original.
 * @param {Api.Hit[]} hits @param {Api.Hit} hit */
function addHit(hits, hit) {
    const earlier = hits.findIndex(({ timer, id }) => timer && !timer.consumerGroup && id === hit.id);
    if (earlier < 0) hits.push(hit);
    else hits[earlier] = hit;
}

/** Starts a search. A step that is stopped or refused is repeated when the user continues, and one that meets an outage by itself.
 * @param {import('../core/address.js').Query} criteria */
function startSearch(criteria) {
    const bar = el('progress', { ariaLabel: 'Progress', value: 0 }), summary = el('p', '');
    const toggle = button('Stop', () => (running ? stop() : run()));
    const problem = el('div', ''), doubt = el('div', ''), results = el('div', '');
    const element = el('div', 'card stack', el('div', 'search-progress', summary, bar, toggle), problem, doubt, results);
    /** @type {Api.Hit[]} */
    const hits = [];
    /** @type {Api.SearchStep | undefined} */
    let last;
    /** @type {AbortController | null} */
    let running = null;
    let retry = 0;

    function showProgress() {
        const done = last?.next === null, { scanned = 0, total = 0, counting = false } = last?.progress ?? {};
        const state = done ? 'Finished' : running ? 'Searching' : 'Stopped';
        fill(summary, el('strong', '', `${state}. `), `Found ${count(hits.length, 'message')}. `,
            last && el('span', 'muted', `Searched ${number(scanned)} of ${counting ? 'at least ' : ''}${number(total)}.`));
        fill(doubt, last && unreadableNotice(last.unreadable));
        bar.value = done ? 1 : scanned / (total || 1);
        toggle.hidden = done;
        fill(toggle, running ? 'Stop' : 'Continue');
        if (done && hits.length === 0) fill(results, empty('No matching message was found.'));
    }

    function stop() {
        clearTimeout(retry);
        running?.abort();
        running = null;
        showProgress();
    }

    async function run() {
        const { signal } = running = new AbortController(), enough = hits.length + HITS_PER_RUN;
        fill(problem);
        try {
            while (last?.next !== null && hits.length < enough) {
                showProgress();
                /** @type {Api.SearchStep} */
                const step = await get('messages/search', { ...criteria, includeWaiting: true, limit: enough - hits.length, cursor: last?.next }, signal);
                last = step;
                for (const hit of step.messages) addHit(hits, hit);
                if (step.messages.length > 0) fill(results, hitTable(hits));
            }
        } catch (error) {
            if (signal.aborted) return;
            fill(problem, notice('bad', errorText(error)));
            if (mayPass(error)) {
                retry = setTimeout(() => element.isConnected && run(), MIN_PAUSE_MS);
                return; // it is still running, so the user can stop it
            }
        }
        stop();
    }

    run();
    return { element, stop };
}

/** @param {Record<string, string>} query */
export function searchPage(query) {
    /** @param {string} label @param {string} name @param {Partial<HTMLInputElement>} properties */
    const input = (label, name, properties) => field(label, name, { type: 'search', value: query[name] ?? '', ...properties });
    const form = el('form', { className: 'card search', role: 'search' },
        input('Transaction id', 'transactionId', { placeholder: 'Or a message id' }),
        input('Header', 'header', { placeholder: 'name or name:value' }),
        input('Payload contains', 'text', {}),
        queueFilter(query),
        exactFilter('Partition', 'partition', query),
        input('Pushed after', 'from', { type: 'datetime-local' }),
        input('Pushed before', 'to', { type: 'datetime-local' }),
        el('button', 'primary', 'Search'));
    const outcome = el('div', 'panel');
    /** @type {ReturnType<typeof startSearch> | undefined} */
    let search;

    function restart() {
        const { from, to, ...criteria } = formValues(form);
        search?.stop();
        search = criteria.transactionId || criteria.header || criteria.text
            ? startSearch({ ...criteria, from: from && new Date(from).toISOString(), to: to && new Date(to).toISOString() }) : undefined;
        fill(outcome, search?.element ?? empty('Enter a transaction id, a header or some text of the payload.'));
    }

    form.onsubmit = (event) => {
        event.preventDefault();
        updateAddress(formValues(form));
        restart();
    };
    outcome.addEventListener('refresh', restart);
    outcome.addEventListener('leave', () => search?.stop());
    restart();
    return [heading('Search', 'A message must match every field that you fill in. Searching does not lease or consume it.'), form, outcome];
}
