// Fetches jobs for a fixed number of slots, runs them and keeps their leases. ../README.md explains the requests.
import { setTimeout as sleep } from 'node:timers/promises';
import { ackOf, sendAcks } from './acks.mjs';
import { Attempt, LEASE_LOST } from './attempt.mjs';
import { backoffMs, POLL_SECONDS } from './broker.mjs';
import { requestFailure } from './errors.mjs';
import { Heartbeat } from './heartbeat.mjs';
import { checkHandlers, checkOptions, checkRange, pathOf } from './input.mjs';
import { Turns } from './turns.mjs';

const ACK_REQUESTS = 2; // While this many are open, further acks gather into one.
const RENEWALS_PER_LEASE = 6; // A renewal also finds cancelled jobs.
const LAST_POLL_MS = 250; // A stop waits this long for an answer that may be on its way.
const EMPTY_POLL_MS = 500; // The least time for an empty poll, which a broker in maintenance answers at once.
const MAX_JOBS = 1000; // of one poll
const MAX_SECONDS = 2_000_000; // About the longest time of setTimeout.

/**
 * @typedef {object} WorkOptions
 * @property {number} [concurrency] jobs at a time, over all queues; 10 by default
 * @property {number} [timeoutSeconds] after which an attempt fails; an hour by default
 * @property {number} [graceSeconds] after which stop() gives running jobs back; by default it waits for them
 * @property {number} [leaseSeconds] after which the jobs of a dead worker run again; 60 by default
 *
 * @typedef {import('./acks.mjs').Message} Message
 * @typedef {{ message: Message, later: Message[], attempt: Attempt }} Slot `later` has the next messages of an ordered partition.
 * @typedef {{ slot: Slot, ack: import('./acks.mjs').Ack }} Finished
 */

export class Worker {
    #parts;
    #handlers;
    #options;
    /** @type {{ queue: string, consumerGroup: string }[]} */
    #sources = [];
    /** @type {Set<Slot>} taken until the ack is answered */
    #slots = new Set();
    /** @type {Finished[]} */
    #finished = [];
    #turns;
    #reserved = 0; // Open requests can add this many slots.
    #ackRequests = 0;
    #stopping = new AbortController();
    #graceIsOver = false;
    #poll = new AbortController();
    #wake = () => {};
    #heartbeat;
    #done;

    /**
     * @param {{ broker: import('./broker.mjs').Broker, queues: import('./queues.mjs').Queues, groups: import('./groups.mjs').Groups }} parts
     * @param {import('./attempt.mjs').Handlers} handlers
     * @param {WorkOptions} options
     */
    constructor(parts, handlers, options) {
        checkHandlers(handlers);
        checkOptions(options, 'concurrency', 'timeoutSeconds', 'graceSeconds', 'leaseSeconds');
        const { concurrency = 10, timeoutSeconds = 3600, graceSeconds = MAX_SECONDS, leaseSeconds = 60 } = options;
        checkRange('concurrency', concurrency, 1, MAX_JOBS);
        checkRange('timeoutSeconds', timeoutSeconds, 0.001, MAX_SECONDS);
        checkRange('graceSeconds', graceSeconds, 0, MAX_SECONDS);
        checkRange('leaseSeconds', leaseSeconds, 1, MAX_SECONDS);
        this.#parts = parts;
        this.#handlers = { ...handlers };
        this.#options = { concurrency: Math.floor(concurrency), timeoutSeconds, graceSeconds, leaseSeconds: Math.ceil(leaseSeconds) };
        this.#turns = new Turns(this.#options.concurrency);
        this.#heartbeat = new Heartbeat(parts.broker, () => ({ queues: this.#sources, concurrency: this.#options.concurrency,
            leases: [...this.#slots].map(({ message }) => message.leaseId), stopping: this.#stopping.signal.aborted }));
        this.#done = this.#work();
    }

    /** Takes no more jobs, and resolves when the running ones have ended and the broker knows it. */
    stop = async () => {
        this.#stopping.abort();
        const timers = [setTimeout(() => this.#poll.abort(), LAST_POLL_MS), setTimeout(() => {
            this.#graceIsOver = true;
            this.#slots.forEach(giveBack);
        }, this.#options.graceSeconds * 1000)];
        await this.#done;
        timers.forEach(clearTimeout);
    };

    async #work() {
        const { signal } = this.#stopping, renewalSeconds = this.#options.leaseSeconds / RENEWALS_PER_LEASE;
        const renewals = setInterval(() => this.#renew(), renewalSeconds * 1000);
        const slotFreed = () => new Promise((resolve) => { this.#wake = () => resolve(undefined); });
        for (let failures = 0; !signal.aborted;) {
            try {
                await (this.#room() > 0 ? this.#fetch() : slotFreed());
                failures = 0;
            } catch (error) {
                if (!signal.aborted) console.warn(`The worker cannot poll, and will try again: ${requestFailure(error)}`);
                await this.#pause(backoffMs(failures++));
            }
        }
        while (this.#slots.size > 0) await slotFreed();
        clearInterval(renewals);
        await this.#heartbeat.stop();
    }

    /** @param {number} ms */
    #pause = (ms) => sleep(Math.max(ms, 0), undefined, { signal: this.#stopping.signal }).catch(() => {});

    #room = () => this.#options.concurrency - this.#slots.size - this.#reserved;

    async #fetch() {
        const { broker, queues, groups } = this.#parts;
        for (const queue of Object.keys(this.#handlers).slice(this.#sources.length)) {
            await queues.prepare(queue);
            this.#sources.push({ queue, consumerGroup: await groups.choose(queue) });
            if (this.#stopping.signal.aborted) return;
        }
        this.#heartbeat.start();
        const start = performance.now(), room = this.#room();
        this.#poll = new AbortController();
        this.#reserved += room;
        try {
            const answer = await broker.request('POST', `pop/queues?wait=true&timeout=${POLL_SECONDS * 1000}`, this.#listFor(room), { controller: this.#poll });
            if (answer?.messages.length) this.#start(answer.messages);
            else await this.#pause(start + EMPTY_POLL_MS - performance.now());
        } finally {
            this.#reserved -= room;
        }
    }

    /** @param {number} slots */
    #listFor(slots) {
        const { leaseSeconds } = this.#options;
        return { queues: this.#sources.map((source) => ({ ...source, batch: slots, partitions: slots, leaseSeconds, batchRetries: true })) };
    }

    /** Each job has a partitionId of its own. Messages that share one run in order. @param {Message[]} messages */
    #start(messages) {
        /** @type {Map<string, Message[]>} */
        const partitions = new Map();
        for (const message of messages) partitions.set(message.partitionId, [...partitions.get(message.partitionId) ?? [], message]);
        for (const [message, ...later] of partitions.values()) this.#run({ message, later, attempt: new Attempt(this.#parts.broker, message) });
    }

    /** @param {Slot} slot */
    async #run(slot) {
        const { message, attempt } = slot, { timeoutSeconds } = this.#options;
        this.#slots.add(slot);
        const hasTurn = await this.#turns.take();
        if (!hasTurn || this.#stopping.signal.aborted) giveBack(slot);
        const lastAttempt = !attempt.stopped && await this.#parts.queues.isLastAttempt(message);
        const late = `the job ran longer than timeoutSeconds, ${timeoutSeconds}`;
        const timer = setTimeout(() => attempt.stop(late, { status: 'failed', thrown: late }), timeoutSeconds * 1000);
        const outcome = await attempt.run(this.#handlers[message.queue], lastAttempt);
        clearTimeout(timer);
        if (hasTurn) this.#turns.end();
        // A handler that was told to stop has neither failed nor finished its work.
        const ack = ackOf(message, attempt.lostLease ? { status: 'retry' } : outcome);
        if (ack.error) console.warn(`The job ${message.transactionId} of ${message.queue} failed in attempt ${message.deliveryAttempt}: ${ack.error}`);
        if (this.#finished.push({ slot, ack }) === 1) setImmediate(() => this.#flush());
    }

    #flush() {
        while (this.#finished.length > 0 && this.#ackRequests < ACK_REQUESTS) {
            const all = this.#finished, { consumerGroup } = all[0].slot.message;
            this.#finished = all.filter(({ slot }) => slot.message.consumerGroup !== consumerGroup);
            this.#ack(consumerGroup, all.filter(({ slot }) => slot.message.consumerGroup === consumerGroup));
        }
    }

    /** @type {(consumerGroup: string, finished: Finished[]) => Promise<void>} */
    async #ack(consumerGroup, finished) {
        const freed = finished.filter(({ slot }) => slot.later.length === 0).length;
        const wanted = this.#stopping.signal.aborted ? 0 : Math.max(freed + this.#room() + this.#turns.ahead, 0);
        const request = { consumerGroup, acknowledgments: finished.map(({ ack }) => ack), next: wanted > 0 ? this.#listFor(Math.min(wanted, MAX_JOBS)) : undefined };
        const deadline = performance.now() + this.#options.leaseSeconds * 1000;
        this.#ackRequests++;
        this.#reserved += wanted - freed;
        const { results, next } = await sendAcks(this.#parts.broker, request, finished.map(({ slot }) => slot.message),
            () => !this.#graceIsOver && performance.now() < deadline);
        this.#ackRequests--;
        this.#reserved -= wanted - freed;
        finished.forEach(({ slot }, i) => {
            const { success, error, leaseReleased } = results[i];
            this.#slots.delete(slot);
            if (success && !leaseReleased) this.#start(slot.later);
            if (!success && !slot.attempt.stopped) console.warn(`The ack of the job ${slot.message.transactionId} of ${slot.message.queue} failed: ${error}`);
        });
        this.#start(next?.messages ?? []);
        this.#wake();
        setImmediate(() => this.#flush());
    }

    #renew() {
        const slots = [...this.#slots];
        new Set(slots.map(({ message }) => message.leaseId)).forEach(async (leaseId) => {
            try {
                const { success, jobs } = await this.#parts.broker.request('POST', `${pathOf('lease', leaseId)}/extend`, { seconds: this.#options.leaseSeconds });
                for (const { message, attempt } of slots.filter((slot) => slot.message.leaseId === leaseId)) {
                    if (!success || (jobs && message.partition === 'Default' && !jobs.includes(message.partitionId))) attempt.stop(LEASE_LOST);
                }
            } catch (error) {
                console.warn(`The worker cannot renew a lease, and will try again: ${requestFailure(error)}`);
            }
        });
    }
}

/** @type {(slot: Slot) => void} */
const giveBack = ({ attempt }) => attempt.stop('the worker is stopping', { status: 'retry' });
