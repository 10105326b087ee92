// A renamed task has a queue for each of its names. Its own comes first in `names`.
import { FINAL_STATES, listJobs } from '../client/calls.mjs';
import { checkNames } from '../client/input.mjs';
import { countJobs } from '../client/queue_calls.mjs';

/**
 * @import { Connection } from '../client/calls.mjs'
 * @import { TaskCounts } from '../client/queue_calls.mjs'
 * @import { Job, JobState, PageOptions } from '../types.mjs'
 */

const DEFAULT_PAGE_SIZE = 50; // The broker's.

/** The `after` of a page in a former queue: that queue's index, and the broker's position. */
const FORMER_POSITION = /^former(\d+):(.*)$/s;

/**
 * Checks the option `formerNames`.
 * @param {string} name
 * @param {unknown} formerNames
 * @returns {string[]} All names of the task.
 */
export function namesOf(name, formerNames) {
    const isList =
        Array.isArray(formerNames) && formerNames.every((each) => typeof each === 'string');
    if (!isList) throw new TypeError("formerNames must be a list of names, such as ['email']");
    checkNames(...formerNames);
    return [...new Set([name, ...formerNames])];
}

/**
 * Prefers an unfinished job, as the broker does within a queue.
 * @param {{ get(queue: string, id: string): Promise<Job | null> }} jobs
 * @param {string[]} names
 * @param {string} id
 * @returns {Promise<{ queue: string, job: Job | null }>} The task's own queue if none has the job.
 */
export async function findJob(jobs, names, id) {
    let ended;
    for (const queue of names) {
        const job = await jobs.get(queue, id);
        if (job && !FINAL_STATES.includes(job.state)) return { queue, job };
        if (job) ended ??= { queue, job };
    }
    return ended ?? { queue: names[0], job: null };
}

/**
 * Lists the queues one after another.
 * @param {Connection} connection
 * @param {string[]} names
 * @param {PageOptions<JobState>} options
 * @returns {Promise<{ jobs: Job[], nextAfter: string | null }>}
 */
export async function listAllJobs(connection, names, { state, limit, after }) {
    const former = FORMER_POSITION.exec(after ?? '');
    let position = former ? former[2] || undefined : after;
    let room = limit;
    /** @type {Job[]} */
    const jobs = [];
    for (let index = Number(former?.[1] ?? 0); index < names.length; index++) {
        const isFull = jobs.length > 0 && Number(room) <= 0;
        if (isFull) return { jobs, nextAfter: afterOf(index, '') };

        const queue = names[index];
        const page = await listJobs(connection, queue, { state, limit: room, after: position });
        jobs.push(...page.jobs.map((job) => ({ ...job, queue })));
        if (page.nextAfter) return { jobs, nextAfter: afterOf(index, page.nextAfter) };
        position = undefined;
        room = (room ?? DEFAULT_PAGE_SIZE) - page.jobs.length;
    }
    return { jobs, nextAfter: null };
}

/**
 * @param {number} index
 * @param {string} position
 */
function afterOf(index, position) {
    return index === 0 ? position : `former${index}:${position}`;
}

/**
 * @param {Connection} connection
 * @param {string[]} names
 * @returns {Promise<TaskCounts>}
 */
export async function countAllJobs(connection, names) {
    const [total, ...others] = await Promise.all(names.map((name) => countJobs(connection, name)));
    const states = /** @type {(keyof TaskCounts)[]} */ (Object.keys(total));
    for (const counts of others) {
        for (const state of states) total[state] += counts[state];
    }
    return total;
}
