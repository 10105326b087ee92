// Renews the leases of a worker's jobs, and stops the jobs whose lease is lost.
import { requestFailure } from '../errors.mjs';
import { pathOf } from '../http/paths.mjs';

const RENEWALS_PER_LEASE = 6; // A renewal also finds cancelled jobs.

/**
 * @typedef {{ message: import('./acks.mjs').Message, attempt: import('../execution/attempt.mjs').Attempt }} Job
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
        this.#timer = setInterval(() => {
            this.renewed = Promise.all(
                [...this.#leases].map(([id, lease]) => this.#renew(id, lease)),
            );
        }, this.intervalMs);
    }

    get areHeld() {
        return [...this.#leases.values()].every(({ state }) => state === 'held');
    }

    /** @param {Job} job */
    add(job) {
        let lease = this.#leases.get(job.message.leaseId);
        if (!lease) {
            this.#leases.set(
                job.message.leaseId,
                (lease = { jobs: new Set(), since: performance.now(), state: 'held' }),
            );
            this.#setDeadline(lease);
        }
        lease.jobs.add(job);
        if (lease.state === 'expired') job.attempt.loseLease('expired');
    }

    /** @param {Job} job */
    remove(job) {
        const lease = this.#leases.get(job.message.leaseId);
        if (!lease?.jobs.delete(job) || lease.jobs.size > 0) return;
        clearTimeout(lease.deadline);
        this.#leases.delete(job.message.leaseId);
    }

    stop() {
        clearInterval(this.#timer);
    }

    /** @param {Lease} lease */
    #setDeadline(lease) {
        clearTimeout(lease.deadline);
        lease.deadline = setTimeout(
            () => {
                lease.state = 'expired';
                for (const { attempt } of lease.jobs) attempt.loseLease('expired');
            },
            Math.max(Math.ceil(lease.since + this.#seconds * 1000 - performance.now()), 0),
        );
    }

    /** @type {(id: string, lease: Lease) => Promise<void>} */
    async #renew(id, lease) {
        const sent = performance.now(),
            isNews = () => lease.jobs.size > 0 && sent >= lease.since;
        try {
            const { success, jobs } = await this.#broker.request(
                'POST',
                `${pathOf('lease', id)}/extend`,
                { seconds: this.#seconds },
            );
            if (!isNews()) return;
            // After a refusal too: the broker answers, and the jobs are stopped already when this deadline passes.
            this.#setDeadline(Object.assign(lease, { since: sent, state: 'held' }));
            for (const { message, attempt } of lease.jobs) {
                if (
                    !success ||
                    (jobs && message.partition === 'Default' && !jobs.includes(message.partitionId))
                )
                    attempt.loseLease('refused');
            }
        } catch (error) {
            if (!isNews()) return;
            if (lease.state === 'held') lease.state = 'failing';
            this.#broker.warn(
                `The worker cannot renew a lease, and will try again: ${requestFailure(error)}`,
            );
        }
    }
}
