// Renews the leases of a worker's jobs, and stops the jobs whose lease is lost.
import { requestFailure } from '../errors.mjs';
import { pathOf } from '../http/paths.mjs';

const RENEWALS_PER_LEASE = 6; // A renewal also finds cancelled jobs.

/**
 * @typedef {object} Job
 * @property {import('./acks.mjs').Message} message
 * @property {import('../execution/attempt.mjs').Attempt} attempt
 *
 * @typedef {object} Lease
 * @property {Set<Job>} jobs
 * @property {number} since when it arrived, or when its latest successful renewal was sent
 * @property {'held' | 'failing' | 'expired'} state
 * @property {ReturnType<typeof setTimeout>} [deadline]
 */

export class Leases {
    #broker;
    #seconds;
    /** @type {Map<string, Lease>} */
    #leases = new Map();
    #timer;
    /** @type {Promise<unknown>} the end of the latest round of renewals */
    renewed = Promise.resolve();

    /**
     * @param {import('../http/broker.mjs').Broker} broker
     * @param {number} seconds
     */
    constructor(broker, seconds) {
        this.#broker = broker;
        this.#seconds = seconds;
        this.intervalMs = (seconds * 1000) / RENEWALS_PER_LEASE;
        this.#timer = setInterval(() => this.#renewAll(), this.intervalMs);
    }

    get areHeld() {
        return [...this.#leases.values()].every(({ state }) => state === 'held');
    }

    /** @param {Job} job */
    add(job) {
        let lease = this.#leases.get(job.message.leaseId);
        if (!lease) {
            lease = { jobs: new Set(), since: performance.now(), state: 'held' };
            this.#leases.set(job.message.leaseId, lease);
            this.#setDeadline(lease);
        }
        lease.jobs.add(job);
        if (lease.state === 'expired') job.attempt.loseLease('expired');
    }

    /** @param {Job} job */
    remove(job) {
        const lease = this.#leases.get(job.message.leaseId);
        if (!lease) return;
        lease.jobs.delete(job);
        if (lease.jobs.size > 0) return;
        clearTimeout(lease.deadline);
        this.#leases.delete(job.message.leaseId);
    }

    stop() {
        clearInterval(this.#timer);
    }

    /** @param {Lease} lease */
    #setDeadline(lease) {
        const expire = () => {
            lease.state = 'expired';
            for (const { attempt } of lease.jobs) attempt.loseLease('expired');
        };
        const leftMs = Math.ceil(lease.since + this.#seconds * 1000 - performance.now());
        clearTimeout(lease.deadline);
        lease.deadline = setTimeout(expire, Math.max(leftMs, 0));
    }

    #renewAll() {
        const renewals = [...this.#leases].map(([id, lease]) => this.#renew(id, lease));
        this.renewed = Promise.all(renewals);
    }

    /**
     * @param {string} id
     * @param {Lease} lease
     */
    async #renew(id, lease) {
        const sent = performance.now();
        // The jobs may end, or a later renewal may succeed, before this one is answered.
        const isOutdated = () => lease.jobs.size === 0 || sent < lease.since;
        try {
            const path = `${pathOf('lease', id)}/extend`;
            const answer = await this.#broker.request('POST', path, { seconds: this.#seconds });
            if (isOutdated()) return;
            for (const { message, attempt } of lease.jobs) {
                if (!isRenewed(message, answer)) attempt.loseLease('refused');
            }
            // A refusal counts too: the broker answers, so the worker is healthy.
            lease.since = sent;
            lease.state = 'held';
            this.#setDeadline(lease);
        } catch (error) {
            if (isOutdated()) return;
            if (lease.state === 'held') lease.state = 'failing';
            const reason = requestFailure(error);
            this.#broker.warn(`The worker cannot renew a lease, and will try again: ${reason}`);
        }
    }
}

/**
 * The answer lists the jobs that the lease still has, but no messages of named partitions.
 * @param {Job['message']} message
 * @param {{ success: boolean, jobs?: string[] }} answer
 */
function isRenewed(message, { success, jobs }) {
    if (!success) return false;
    const wouldBeListed = jobs && message.partition === 'Default';
    return !wouldBeListed || jobs.includes(message.partitionId);
}
