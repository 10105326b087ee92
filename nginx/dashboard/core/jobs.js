// Reads jobs, and says how one is addressed.
import { ApiError, get, path } from './api.js';

/** @import {Query} from './address.js' */

/** @param {Api.Queue['options']} options */
export const leasesEachJob = ({ spread, leaseScope }) => !spread && leaseScope === 'message';

/** Includes the job queues of 0.4.0. @param {Api.Queue['options']} options */
export const isJobQueue = (options) => (options.spread ? options.profile === 'jobs' : leasesEachJob(options));

/** Without a group, this reads the first one. @param {string} target @param {Query} query */
export async function getInGroup(target, query) {
    try {
        return await get(target, query);
    } catch (error) {
        if (!(error instanceof ApiError) || error.answer.code !== 'group_required') throw error;
        return get(target, { ...query, consumerGroup: error.answer.consumerGroups?.[0] });
    }
}

const GROUPS_TRIED = 5;

/** A count for a whole queue names no group, so this prefers a group that has such jobs.
 * @param {string} queue @param {Query} query @returns {Promise<Api.Jobs>} */
export async function getJobs(queue, query) {
    const target = path`jobs/${queue}`, first = await getInGroup(target, query);
    if (query.consumerGroup || first.jobs.length > 0) return first;
    for (const consumerGroup of first.consumerGroups.slice(1, GROUPS_TRIED)) {
        const page = await get(target, { ...query, consumerGroup });
        if (page.jobs.length > 0) return page;
    }
    return first;
}

/** @param {Api.Job} job */
export const isInPartition = ({ partition }) => partition !== 'Default';

/** Such a job waits for all groups. One with an offset is held by delayedProcessing. @param {Partial<Api.Job>} job */
export const isTimer = ({ state, offset }) => state === 'held' || (state === 'scheduled' && typeof offset !== 'number');

/** Tells a job from others with the same id. One that is still in the outbox cannot be cancelled, and has no place yet.
 * @param {Partial<Pick<Api.Job, 'partition' | 'offset' | 'cancelledId' | 'createdAt' | 'canCancel'>>} job
 * @returns {{partition?: string, offset?: number, cancelledId?: string, createdAt?: string}} */
export function placeOf({ partition, offset, cancelledId, createdAt, canCancel }) {
    if (typeof offset === 'number') return { partition, offset };
    if (cancelledId) return { partition, cancelledId };
    return canCancel === false ? { partition } : { partition, createdAt: createdAt ?? undefined };
}

/** A job's partitionId is a version 8 UUID that ends in its offset plus one. @param {string} partitionId
 * @returns {number} negative for an ordered message */
export const jobOffset = (partitionId) => (partitionId[14] === '8' ? parseInt(partitionId.slice(-12), 16) - 1 : -1);
