// Shows and lists the jobs of a fake as the broker would.
import { BadRequest } from './fake_refusals.mjs';
import { ENDED, FAILED } from './fake_store.mjs';

/** @import { AddedJob, FakeStore } from './fake_store.mjs' */

/**
 * @typedef {Record<string, string>} Query
 * @typedef {Record<string, string[]>} Sections of a list, in order, each with its jobs' states
 */

const DEFAULT_LIMIT = 50;
const MAX_LIMIT = 1000;
const STATES = [
    'running',
    'retrying',
    'ready',
    'scheduled',
    'held',
    'dead',
    'cancelled',
    'completed',
];
const QUEUE_SECTIONS = Object.fromEntries(STATES.map((state) => [state, [state]]));
const FLOW_SECTIONS = {
    failed: FAILED,
    open: ['ready', 'running', 'retrying'],
    held: ['held'],
    scheduled: ['scheduled'],
};

/** @param {number} [ms] */
function timeText(ms) {
    return ms === undefined ? null : new Date(ms).toISOString();
}

/**
 * A job as a list shows it.
 * @param {FakeStore} store
 * @param {AddedJob} job
 */
function summaryOf(store, job) {
    const { messageId, createdAt, dueAt, startedAt, endedAt } = store.detailsOf(job);
    const showsError = job.failures > 0 && job.state !== 'completed';
    return {
        id: messageId,
        queue: job.queue,
        transactionId: job.id,
        consumerGroup: null,
        state: job.state,
        data: job.payload,
        headers: job.headers,
        flow: flowOf(store, job),
        attempts: job.attempts,
        lastError: showsError ? job.lastError : null,
        createdAt: timeText(createdAt),
        runAt: ['scheduled', 'retrying'].includes(job.state) ? timeText(dueAt) : null,
        startedAt: job.state === 'running' ? timeText(startedAt) : null,
        endedAt: ENDED.includes(job.state) ? timeText(endedAt) : null,
    };
}

/**
 * @param {FakeStore} store
 * @param {AddedJob} job
 */
function flowOf(store, job) {
    if (job.state === 'completed') return undefined;
    if (job.state !== 'held') return job.flow;
    const isBlocked = store.awaitedBy(job).some((other) => FAILED.includes(other.state));
    return { ...job.flow, waitsFor: isBlocked ? 'failure' : 'jobs' };
}

/**
 * @param {FakeStore} store
 * @param {AddedJob} job
 */
export function showJob(store, job) {
    return {
        ...summaryOf(store, job),
        progress: ENDED.includes(job.state) ? null : (job.progress ?? null),
        result: job.result ?? null,
        history: store.detailsOf(job).history.map((attempt) => ({
            ...attempt,
            startedAt: timeText(attempt.startedAt),
            endedAt: timeText(attempt.endedAt),
        })),
    };
}

/**
 * @param {FakeStore} store
 * @param {string} queue
 * @param {Query} query
 */
export function showQueue(store, queue, query) {
    /** @param {AddedJob} job */
    const orderOf = (job) => {
        const { place, dueAt, endNumber } = store.detailsOf(job);
        if (job.state === 'completed') return -place;
        if (job.state === 'dead') return -endNumber;
        return ['scheduled', 'retrying'].includes(job.state) ? dueAt : place;
    };
    const jobs = store.jobsOf(queue);
    const counts = Object.fromEntries(STATES.map((state) => [state, 0]));
    for (const { state } of jobs) counts[state] += 1;
    return { counts, ...pageOf(store, jobs, QUEUE_SECTIONS, orderOf, query) };
}

/**
 * @param {FakeStore} store
 * @param {string} key
 * @param {Query} query
 */
export function showFlow(store, key, query) {
    const members = store.membersOf(key);
    /** @param {string[]} states */
    const count = (states) => members.filter((job) => states.includes(job.state)).length;
    return {
        key,
        scheduled: count(FLOW_SECTIONS.scheduled) || undefined,
        held: count(FLOW_SECTIONS.held),
        open: count(FLOW_SECTIONS.open),
        failed: count(FLOW_SECTIONS.failed),
        ...pageOf(store, members, FLOW_SECTIONS, (job) => store.detailsOf(job).turn, query),
    };
}

/**
 * `nextAfter` is the position of a page's last job, so the next page is right even if jobs change.
 * @param {FakeStore} store
 * @param {AddedJob[]} jobs
 * @param {Sections} sections
 * @param {(job: AddedJob) => number} orderOf within a section
 * @param {Query} query
 */
function pageOf(store, jobs, sections, orderOf, query) {
    const { states, limit, after } = readQuery(query, sections);
    const entries = [];
    for (const job of jobs.filter(({ state }) => states.includes(state))) {
        const section = Object.values(sections).findIndex((each) => each.includes(job.state));
        const position = [section, orderOf(job), store.detailsOf(job).place];
        if (compare(position, after) > 0) entries.push({ job, position });
    }
    entries.sort((a, b) => compare(a.position, b.position));
    const hasMore = limit > 0 && entries.length > limit;
    return {
        jobs: entries.slice(0, limit).map(({ job }) => summaryOf(store, job)),
        nextAfter: hasMore ? entries[limit - 1].position.join('.') : null,
    };
}

/**
 * @param {Query} query
 * @param {Sections} sections
 */
function readQuery({ state, limit, after }, sections) {
    const names = Object.keys(sections);
    if (state && !names.includes(state)) {
        throw new BadRequest(`state must be one of ${names.join(', ')}`);
    }
    if (limit && !/^-?\d+$/.test(limit)) throw new BadRequest('limit must be a whole number');
    if (Number(limit) < 0) {
        throw new BadRequest(`limit must be from 0 to ${MAX_LIMIT}, found ${limit}`);
    }
    if (after && !/^\d+\.-?\d+\.\d+$/.test(after)) {
        throw new BadRequest('after must be the nextAfter of a page with the same state');
    }
    return {
        states: state ? sections[state] : Object.values(sections).flat(),
        limit: limit ? Math.min(Number(limit), MAX_LIMIT) : DEFAULT_LIMIT,
        after: after ? after.split('.').map(Number) : [-1],
    };
}

/**
 * @param {number[]} a
 * @param {number[]} b
 */
function compare(a, b) {
    return a[0] - b[0] || a[1] - b[1] || a[2] - b[2];
}
