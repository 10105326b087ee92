// The runners and library workers: all of them, those of a queue, and one with its running jobs.
import { get } from '../core/api.js';
import { DEFAULT_GROUP, duration, localTime, number } from '../core/format.js';
import { el } from '../ui/dom.js';
import { workerLink } from '../ui/job_parts.js';
import { listing, queueFilter } from '../ui/listing.js';
import { panel } from '../ui/panel.js';
import { badge, card, countLink, empty, groupLink, heading, link, notice, time } from '../ui/parts.js';
import { runningTable } from '../ui/running_jobs.js';
import { table } from '../ui/table.js';

const KINDS = new Map([['runner', 'queenctl work'], ['node', 'Node'], ['python', 'Python']]);
const WORKERS_READ = 1000, JOBS_READ = 200, QUEUES_READ_APART = 5;

/** @param {Api.Worker} worker */
function queueLinks({ queues, consumerGroups, stuckQueues }) {
    return queues.map((queue, i) => {
        const group = consumerGroups[i] ?? DEFAULT_GROUP;
        return el('div', '', link(queue, 'queue', { queue }), group !== DEFAULT_GROUP && el('span', 'muted', ' for ', groupLink(queue, group)),
            stuckQueues?.includes(queue) && el('span', 'alarming', ' (stuck)'));
    });
}

/** @param {Api.Worker} worker */
const isStuck = ({ stuckQueues = [] }) => stuckQueues.length > 0;

/** A lost worker's last count says nothing about now. @param {Api.Worker} worker */
function runningCount({ id, queues, state, running, concurrency }) {
    return state === 'lost' ? null : countLink(running, 'worker', { id, queue: queues[0] }, `${number(running)} of ${number(concurrency)}`);
}

/** @param {Api.Worker[]} workers */
function workerTable(workers) {
    return table(workers, [
        ['Host', (row) => workerLink(row, row.queues[0])],
        ['State', (row) => badge(isStuck(row) ? 'stuck' : row.state)],
        ['Queues', queueLinks],
        ['Running jobs', runningCount, 'figure'],
        ['Last seen', (row) => el('time', { className: row.state === 'lost' ? 'alarming' : '', dateTime: row.lastSeenAt, title: localTime(row.lastSeenAt) },
            `${duration(row.lastSeenSeconds)} ago`), 'figure'],
        ['Kind', (row) => KINDS.get(row.kind) ?? row.kind],
        ['Started', (row) => time(row.startedAt)],
    ]);
}

/** @param {Record<string, string>} query @param {import('../ui/dom.js').Content} [filters] */
export function workerListing({ queue }, filters) {
    return listing({
        filters,
        async load(values, page) {
            const { workers, total } = await get('workers', { queue, ...values, ...page });
            return { rows: /** @type {Api.Worker[]} */ (workers), total };
        },
        render: workerTable,
        keyOf: (row) => row.id,
        nothing: 'No job workers found. Start one with work() in Node or Python, or with queenctl work. Other consumers are not listed.',
        live: true,
    });
}

/** @param {Record<string, string>} query */
export function workersPage(query) {
    return [
        heading('Job workers', 'The processes that run your jobs. One that went silent without stopping is listed as lost for a day.'),
        workerListing(query, queueFilter(query)),
    ];
}

/** @param {string} id @param {string} queue one of its queues, which shortens the search */
async function findWorker(id, queue) {
    for (let offset = 0; ;) {
        /** @type {{workers: Api.Worker[], total: number}} */
        const { workers, total } = await get('workers', { queue, limit: WORKERS_READ, offset });
        const worker = workers.find((row) => row.id === id);
        offset += workers.length;
        if (worker || offset >= total) return worker;
    }
}

/** @param {string} id @param {string} queue */
async function loadWorker(id, queue) {
    const worker = await findWorker(id, queue), queues = [...new Set(worker?.queues)];
    /** @type {Api.JobOverview[]} */
    const overviews = await Promise.all((queues.length > QUEUES_READ_APART ? [''] : queues).map((name) => get('resources/jobs', { queue: name, limit: JOBS_READ })));
    return {
        worker,
        jobs: overviews.flatMap(({ running }) => running).filter((job) => job.worker?.id === id),
        partial: overviews.some(({ running, runningTotal, runningSampled }) => runningSampled || running.length < runningTotal),
    };
}

/** @param {Awaited<ReturnType<typeof loadWorker>>} loaded */
function details({ worker, jobs, partial }) {
    if (!worker) return el('div', 'card', empty('This worker is no longer listed.'));
    return el('div', 'stack',
        worker.state === 'lost' && notice('warn', 'This worker no longer reports. Check its process and its host. Its jobs are delivered again once their leases end.'),
        isStuck(worker) && notice('bad', 'This worker can start no job of the marked queues. Restart it. Its log names the cause.'),
        el('div', 'card', workerTable([worker])),
        card('Running', jobs.length > 0 ? runningTable(jobs, false) : empty('No job of its last report is still running.'),
            partial && el('p', 'muted footnote', `Only the ${JOBS_READ} jobs that have run longest were searched, so it may run more.`)));
}

/** @param {Record<string, string>} query */
export function workerPage({ id, queue }) {
    return [heading('Job worker', link('All job workers', 'workers')), panel(() => loadWorker(id, queue), details, { live: true })];
}
