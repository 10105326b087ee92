// Asks every report about a queue's messages, and requires that they agree. It needs no model, and draws nothing from the walk's random sequence.
import { isDeepStrictEqual } from 'node:util';
import { query, QUEUE_MODE } from '../queen.mjs';

/**
 * @typedef {import('./tenant.mjs').Tenant} Tenant
 * @typedef {{partition: string, partitionId: string | null, offset: number}} Place
 * @typedef {Place & {transactionId: string, inLog: boolean, groups: {name: string, state: string}[]}} Hit
 * @typedef {(what: string, actual: unknown, expected: unknown) => void} Expect
 */

const EVER = '2000-01-01T00:00:00Z';
const STATUSES = ['dead_letter', 'processing', 'retrying', 'pending', 'cancelled', 'completed', 'skipped']; // the most urgent first
const OPEN = ['processing', 'retrying', 'pending'];
const FINISHED = ['completed', 'skipped', 'dead_letter'];

// What the search says for each word of another route.
const OF_PAGE = { ready: 'pending', running: 'processing' };
const OF_JOBS = {
    scheduled: 'pending', ready: 'pending', running: 'processing', retrying: 'retrying',
    dead: 'dead_letter', cancelled: 'cancelled', completed: 'completed', skipped: 'skipped',
};
const OF_WHY = { leased: ['processing'], retry_pause: ['retrying'], lease_expired: ['pending'], retrying: ['pending'], waiting: ['pending'] };
// The message that has failed in an ordered cursor stays retrying until it is delivered again.
const OF_WHY_IN_ORDER = { ...OF_WHY, lease_expired: ['pending', 'retrying'], retrying: ['retrying'] };
const HELD_BY_OTHERS = ['leased/retry', 'leased/deleted']; // the lease is not for the entry's message

/** The job partition and an ordered one may both be called Default. Only a job's partitionId is a UUID of version 8. @param {Place} place */
const placeOf = ({ partition, partitionId, offset }) => `${partitionId?.[14] === '8' ? 'jobs' : partition}@${offset}`;
const stateIn = (/** @type {Hit | undefined} */ hit, /** @type {string} */ group) => hit?.groups.find(({ name }) => name === group)?.state;

/** @param {Tenant} t @param {object} [parameters] */
async function list(t, parameters) {
    return (await t.call('GET', `/messages${query({ queue: t.queue, from: EVER, limit: 1000, ...parameters })}`)).messages;
}

/** Every payload is a JSON string. @param {Tenant} t @returns {Promise<Hit[]>} */
async function searchAll(t) {
    const hits = [];
    let cursor;
    do {
        const step = await t.call('GET', `/messages/search${query({ queue: t.queue, text: '"', limit: 100, cursor })}`);
        hits.push(...step.messages.filter(({ inLog }) => inLog));
        cursor = step.next;
    } while (cursor);
    return hits;
}

/** The most urgent state. Beside consumers without a group, a named group that has yet to finish may or may not count. @param {Hit} hit */
function allowedStatuses({ groups }) {
    const mostUrgent = (/** @type {Hit['groups']} */ some) => STATUSES.find((status) => some.some(({ state }) => state === status)) ?? 'pending';
    if (!groups.some(({ name }) => name === QUEUE_MODE)) return [mostUrgent(groups)];
    const without = (/** @type {string[]} */ states) => groups.filter(({ name, state }) => name === QUEUE_MODE || !states.includes(state));
    return [groups, without(['pending']), without(['pending', 'processing'])].map(mostUrgent);
}

/** @param {Expect} expect @param {string} what @param {string | undefined} actual @param {string[]} allowed */
function expectAmong(expect, what, actual, allowed) {
    expect(what, actual, allowed.find((one) => one === actual) ?? allowed.join(' or '));
}

/** @param {Tenant} t @param {Expect} expect @param {any[]} listed @param {Map<string, Hit>} hits */
async function compareLists(t, expect, listed, hits) {
    for (const message of listed) {
        const hit = hits.get(placeOf(message));
        expect(`the search finds ${placeOf(message)}`, Boolean(hit), true);
        if (!hit) continue;
        expectAmong(expect, `the status of ${placeOf(message)}, found as ${JSON.stringify(hit.groups)}`, message.status, allowedStatuses(hit));
    }
    const limit = t.walk.steps % 2 === 0 ? 1000 : 2;
    for (const status of STATUSES) {
        expect(`the list of ${status} messages`, (await list(t, { status, limit })).map(placeOf),
            listed.filter((message) => message.status === status).slice(0, limit).map(placeOf));
    }
}

/** One message stands for all with the same states. @param {Tenant} t @param {Expect} expect @param {any[]} listed @param {Map<string, Hit>} hits */
async function comparePages(t, expect, listed, hits) {
    const statesOf = (/** @type {Hit} */ { groups }) => groups.map(({ name, state }) => `${name} ${state}`).sort();
    const samples = new Map([...hits.values()].map((hit) => [statesOf(hit).join(), hit]));
    for (const hit of samples.values()) {
        const page = await t.call('GET', `/messages/${hit.partitionId}/${encodeURIComponent(hit.transactionId)}${query({ offset: hit.offset })}`);
        const groups = page.consumerGroups.map(({ name, consumed, state }) => ({ name, state: OF_PAGE[state] ?? state ?? (consumed ? 'completed' : 'pending') }));
        const isShown = (/** @type {{name: string, state: string}} */ { name, state }) => state !== 'dead_letter' || groups.some((group) => group.name === name);
        const inList = listed.find((message) => placeOf(message) === placeOf(hit));
        expect(`the page of ${placeOf(hit)}`, [page.status, statesOf({ ...hit, groups })],
            [inList?.status, statesOf({ ...hit, groups: hit.groups.filter(isShown) })]);
        const consumedBy = groups.filter(({ name, state }) => name !== QUEUE_MODE && FINISHED.includes(state)).length;
        expect(`who has finished ${placeOf(hit)}`, [page.busStatus.consumedBy, inList?.busStatus.consumedBy], [consumedBy, consumedBy]);
    }
}

/** @param {Tenant} t @param {Expect} expect @param {Map<string, Hit>} hits */
async function compareBacklogs(t, expect, hits) {
    const why = await t.call('GET', `/resources/queues/${t.queue}/why?limit=100&byCause=true`);
    for (const { consumerGroup, partition, partitionId, head, failing, state, cause, kind } of why.partitions) {
        const isOfFailing = failing && ['retry_pause', 'retrying'].includes(state);
        const place = placeOf({ partition, partitionId, offset: (isOfFailing ? failing : head).offset });
        const found = stateIn(hits.get(place), consumerGroup);
        const waitsForOthers = HELD_BY_OTHERS.includes(cause);
        if (found) expectAmong(expect, `${place} of ${consumerGroup}, which why calls ${cause}`, found, (!waitsForOthers && (kind ? OF_WHY : OF_WHY_IN_ORDER)[state]) || OPEN);
    }
    for (const { name, pending } of why.groups) {
        const states = [...hits.values()].map((hit) => stateIn(hit, name));
        const count = (/** @type {string[]} */ wanted) => states.filter((state) => wanted.includes(state)).length;
        const unstored = why.partitions.filter((entry) => entry.consumerGroup === name && !hits.has(placeOf({ ...entry, ...entry.head })));
        const depth = await t.call('GET', `/resources/queues/${t.queue}/depth${query({ group: name })}`);
        expect(`pending for ${name}, in why and in the depth`, [pending, depth.pending], Array(2).fill(count(OPEN) + unstored.length));
        expect(`processing for ${name}`, depth.processing, count(['processing']) + unstored.filter(({ leasedUntil }) => leasedUntil).length);
    }
    return why;
}

/** The messages that may have failed in a group's ordered cursors, outside a retry pause. @param {any} why @param {string} group */
function dueInOrder(why, group) {
    return why.partitions.filter(({ consumerGroup, kind, state }) => consumerGroup === group && !kind && !['retry_pause', 'waiting'].includes(state))
        .map((entry) => placeOf({ ...entry, offset: (entry.failing ?? entry.head).offset }));
}

/** @param {Tenant} t @param {Expect} expect @param {string} consumerGroup @param {Map<string, Hit>} hits @param {string[]} due of dueInOrder */
async function compareJobs(t, expect, consumerGroup, hits, due) {
    const { status, json: { jobs, counts } } = await t.request('GET', `/jobs/${t.queue}${query({ consumerGroup, limit: 1000 })}`);
    if (status !== 200) return; // the queue has no jobs
    for (const hit of hits.values()) {
        const found = stateIn(hit, consumerGroup);
        const states = jobs.filter((job) => placeOf(job) === placeOf(hit)).map(({ state, reason }) => (reason === 'skipped' ? reason : state));
        // A dead letter is listed also when its message is open again, and a message can have several.
        const [state, ...others] = new Set(states.filter((one) => one !== 'dead' || found === 'dead_letter'));
        expect(`further states of the job ${placeOf(hit)} of ${consumerGroup}, which is ${state}`, others, []);
        // While the replay of a flow's job waits outside the log, it is listed instead of the job.
        if (!state && found === 'cancelled' && jobs.some((job) => job.offset === null)) continue;
        if (found === 'retrying' && OF_JOBS[state] === 'pending' && due.includes(placeOf(hit))) continue;
        if (found) expect(`${placeOf(hit)} of ${consumerGroup}, a job that is ${state}`, found, OF_JOBS[state]);
    }
    const states = Object.keys(counts);
    expect(`the counts of ${consumerGroup}`, counts, Object.fromEntries(states.map((state) => [state, jobs.filter((job) => job.state === state).length])));
}

/** The keeper may change the queue between two requests. A difference counts only if the search says the same before and after. @param {Tenant} t */
export async function expectOneState(t) {
    const differences = [];
    /** @type {Expect} */
    const expect = (what, actual, expected) => void (isDeepStrictEqual(actual, expected) || differences.push([what, actual, expected]));
    await t.awaitJudging?.();
    const found = await searchAll(t), hits = new Map(found.map((hit) => [placeOf(hit), hit]));
    const listed = await list(t);
    await compareLists(t, expect, listed, hits);
    await comparePages(t, expect, listed, hits);
    const why = await compareBacklogs(t, expect, hits);
    for (const { name } of why.groups) await compareJobs(t, expect, name, hits, dueInOrder(why, name));
    if (differences.length > 0 && isDeepStrictEqual(await searchAll(t), found)) t.expect(...differences[0]);
}
