// Fetches jobs for a fixed number of slots, runs them and acks them. ../README.md explains the requests.
import { AsyncResource } from 'node:async_hooks';
import { ackOf, sendAcks } from './acks.mjs';
import { Attempt } from './attempt.mjs';
import { backoffMs, POLL_SECONDS } from './broker.mjs';
import { requestFailure } from './errors.mjs';
import { Heartbeat } from './heartbeat.mjs';
import { Leases } from './leases.mjs';
import { Starts } from './starts.mjs';
import { installGuards, removeGuards } from './stray_errors.mjs';
import { Suspects } from './suspects.mjs';
import { Turns } from './turns.mjs';
import { atMost, Changes } from './waiting.mjs';
import { MAX_JOBS, recordsOf, settingsOf } from './work_options.mjs';

const ACK_REQUESTS = 2; // While this many are open, further acks gather into one.
const BLOCKED_MS = 500; // After handlers have blocked the event loop for this long, acks and renewals get a turn.
const CATCH_UP_MS = 2000; // The longest such turn.
const CLEAN_UP_MS = 2000; // A stop waits this long for the handlers that it has interrupted, and for their acks.
const CUT_POLL_MS = 1000; // A long poll that breaks after this time may only have been idle for too long.
const LAST_POLL_MS = 250; // A stop waits this long for an answer that may be on its way.
const EMPTY_POLL_MS = 500; // The least time for an empty poll, which a broker in maintenance answers at once.

// A crash ends all workers of the process, so they share these.
const changes = new Changes();
const suspects = new Suspects(changes.notify);

/**
 * @typedef {import('./work_options.mjs').WorkOptions} WorkOptions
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
    /** @type {Set<Slot>} with holdSlots, those whose handler has outlasted its attempt */
    #hung = new Set();
    /** @type {Set<Promise<void>>} of the handlers that were told to stop just now */
    #cleanUps = new Set();
    /** @type {Set<{ fetches: boolean, failing: boolean }>} */
    #ackRequests = new Set();
    #reserved = 0; // Open requests can add this many slots.
    #polling = false;
    #canFetch = false; // by the latest request for jobs
    #stopping = false;
    #context = new AsyncResource('QueenWorker'); // Each job starts from the context of the call of work().
    #pollBroker; // closed at the start of a stop
    #jobBroker; // closed at its end
    #turns;
    #starts;
    #leases;
    #heartbeat;
    #done;

    /**
     * @param {{ broker: import('./broker.mjs').Broker, queues: import('./queues.mjs').Queues, groups: import('./groups.mjs').Groups }} parts
     * @param {import('./attempt.mjs').Handlers | import('./work_options.mjs').QueueWork[]} handlers
     * @param {WorkOptions} options
     */
    constructor(parts, handlers, options) {
        const records = recordsOf(handlers);
        this.#options = settingsOf(options);
        this.#parts = parts;
        this.#handlers = Object.fromEntries(records.map((record) => [record.queue, record]));
        this.#pollBroker = parts.broker.copy();
        this.#jobBroker = parts.broker.copy();
        this.#leases = new Leases(this.#jobBroker, this.#options.leaseSeconds);
        this.#starts = new Starts(Math.min(BLOCKED_MS, this.#leases.intervalMs), () => this.#catchUp());
        this.#turns = new Turns(this.#options.concurrency);
        this.#heartbeat = new Heartbeat(parts.broker, () => ({ queues: this.#sources, concurrency: this.#options.concurrency,
            leases: [...this.#slots].map(({ message }) => message.leaseId), stopping: this.#stopping }));
        this.#done = this.#work();
    }

    /** Takes no more jobs, and resolves when the running ones have ended and the broker knows it. */
    stop = async () => {
        this.#stopping = true;
        changes.notify();
        const timers = [setTimeout(() => this.#pollBroker.close(), this.#polling ? LAST_POLL_MS : 0), setTimeout(() => {
            this.#slots.forEach(giveBack);
            timers.push(setTimeout(() => this.#jobBroker.close(), CLEAN_UP_MS));
        }, this.#options.graceSeconds * 1000)];
        await this.#done;
        timers.forEach(clearTimeout);
    };

    /** Whether the worker can take and finish jobs. It makes no request. */
    healthy = () => !this.#stopping && this.#canFetch && this.#leases.areHeld && this.#hung.size < this.#options.concurrency
        && !this.#heartbeat.seesOutage && ![...this.#ackRequests].some(({ failing }) => failing);

    async #work() {
        if (this.#options.contain) installGuards();
        await this.#pollUntilStop();
        await changes.until(() => this.#slots.size === 0);
        this.#leases.stop();
        await Promise.all([this.#heartbeat.stop(), ...this.#cleanUps]);
        setTimeout(() => this.#jobBroker.close(), CLEAN_UP_MS).unref(); // A progress report or a look-up may be open.
        if (this.#options.contain) removeGuards();
    }

    /** The first poll is short, and so is the one after an error, because a long one shows only at its end that it works. */
    async #pollUntilStop() {
        const mayPoll = () => this.#room() > 0 && !suspects.pausesFetching;
        for (let failures = 0, probing = true; !this.#stopping;) {
            const start = performance.now(), long = !probing && !suspects.current;
            try {
                if (this.#sources.length < Object.keys(this.#handlers).length) await this.#addSource();
                else if (!mayPoll()) await changes.until(() => this.#stopping || mayPoll());
                else {
                    const isEmpty = await this.#poll(long) === 0;
                    if (isEmpty && !probing) await this.#pollBroker.pause(start + EMPTY_POLL_MS - performance.now());
                    if (!isEmpty || !probing) failures = 0; // A gateway may refuse only long polls.
                    probing = false;
                }
            } catch (error) {
                probing = true;
                const wasCut = long && performance.now() - start >= CUT_POLL_MS && Object(error).name !== 'TimeoutError';
                if (wasCut) failures = 0;
                if (wasCut || this.#stopping) continue;
                this.#canFetch = false;
                console.warn(`The worker cannot poll, and will try again: ${requestFailure(error)}`);
                await this.#pollBroker.pause(backoffMs(failures++));
            }
        }
    }

    #room = () => this.#options.concurrency - this.#slots.size - this.#reserved - [...this.#hung].filter((slot) => !this.#slots.has(slot)).length;

    async #addSource() {
        const queue = Object.keys(this.#handlers)[this.#sources.length];
        await this.#handlers[queue].prepare?.(this.#pollBroker);
        await this.#parts.queues.prepare(queue, this.#pollBroker);
        this.#sources.push({ queue, consumerGroup: await this.#parts.groups.choose(queue, this.#pollBroker) });
    }

    /** Resolves to the number of messages. @type {(long: boolean) => Promise<number>} */
    async #poll(long) {
        const room = this.#room();
        this.#heartbeat.start();
        this.#reserved += room;
        this.#polling = true;
        try {
            const answer = await this.#pollBroker.request('POST', `pop/queues?wait=true&timeout=${long ? POLL_SECONDS * 1000 : 1}`, this.#listFor(room));
            this.#start(answer?.messages ?? []);
            this.#canFetch = true;
            return answer?.messages.length ?? 0;
        } finally {
            this.#reserved -= room;
            this.#polling = false;
            changes.notify();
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
        for (const [message, ...later] of partitions.values()) {
            this.#context.runInAsyncScope(() => this.#run({ message, later, attempt: new Attempt(this.#jobBroker, message, this.#options.contain) }));
        }
    }

    /** @param {Slot} slot */
    async #run(slot) {
        const { message, attempt } = slot, { handler, timeoutSeconds = this.#options.timeoutSeconds } = this.#handlers[message.queue], { queues } = this.#parts;
        this.#slots.add(slot);
        this.#leases.add(slot);
        const delaySeconds = suspects.admit(message, queues.latestOptions.get(message.queue)?.maxDeliveries);
        if (delaySeconds > 0) attempt.stop('the job must run apart from another', { status: 'retry', delaySeconds });
        const hasTurn = !attempt.stopped && await this.#turns.take();
        if (hasTurn && message === suspects.current) await this.#isolate();
        const lastAttempt = hasTurn && !this.#stopping && await queues.isLastAttempt(message);
        if (hasTurn) await this.#starts.next();
        if (!hasTurn || this.#stopping) giveBack(slot);
        const late = `the job ran longer than timeoutSeconds, ${timeoutSeconds}`;
        const timer = setTimeout(() => attempt.stop(late, { status: 'failed', thrown: late }), timeoutSeconds * 1000);
        const outcome = await attempt.run(handler, lastAttempt);
        clearTimeout(timer);
        if (hasTurn) this.#endTurn(slot);
        // A handler that was told to stop has neither failed nor finished its work.
        const ack = ackOf(message, attempt.lostLease ? { status: 'retry' } : outcome);
        if (ack.error) console.warn(`The job ${message.transactionId} of ${message.queue} failed in attempt ${message.deliveryAttempt}: ${ack.error}`);
        if (this.#finished.push({ slot, ack }) === 1) setImmediate(() => this.#flush());
    }

    /** If the suspect kills the process, the leases of jobs on their way to or from it expire too. */
    async #isolate() {
        await changes.until(() => this.#stopping
            || !(this.#polling || [...this.#ackRequests].some(({ fetches }) => fetches) || suspects.endangersOthers));
        suspects.start();
    }

    #catchUp() {
        const acked = changes.until(() => this.#finished.length + this.#ackRequests.size === 0);
        return atMost(Math.min(this.#leases.intervalMs, CATCH_UP_MS), Promise.all([acked, this.#leases.renewed]));
    }

    /** @param {Slot} slot */
    async #endTurn(slot) {
        const { running } = slot.attempt;
        if (running) {
            const cleanUp = atMost(CLEAN_UP_MS, running);
            this.#cleanUps.add(cleanUp);
            cleanUp.then(() => this.#cleanUps.delete(cleanUp));
        }
        if (running && this.#options.holdSlots) {
            this.#hung.add(slot);
            await running;
            this.#hung.delete(slot);
            changes.notify();
        }
        this.#turns.end();
    }

    #flush() {
        while (this.#finished.length > 0 && this.#ackRequests.size < ACK_REQUESTS) {
            const all = this.#finished, { consumerGroup } = all[0].slot.message;
            this.#finished = all.filter(({ slot }) => slot.message.consumerGroup !== consumerGroup);
            this.#ack(consumerGroup, all.filter(({ slot }) => slot.message.consumerGroup === consumerGroup));
        }
    }

    /** @type {(consumerGroup: string, finished: Finished[]) => Promise<void>} */
    async #ack(consumerGroup, finished) {
        const freed = finished.filter(({ slot }) => slot.later.length === 0 && !this.#hung.has(slot)).length;
        const wanted = this.#stopping || suspects.pausesFetching ? 0 : Math.max(freed + this.#room() + this.#turns.ahead, 0);
        const request = { consumerGroup, acknowledgments: finished.map(({ ack }) => ack), next: wanted > 0 ? this.#listFor(Math.min(wanted, MAX_JOBS)) : undefined };
        const deadline = performance.now() + this.#options.leaseSeconds * 1000;
        const open = { fetches: wanted > 0, failing: false };
        this.#ackRequests.add(open);
        this.#reserved += wanted - freed;
        const { results, next } = await sendAcks(this.#jobBroker, request, finished.map(({ slot }) => slot.message), () => {
            open.failing = true;
            return !this.#jobBroker.closed && performance.now() < deadline;
        });
        this.#ackRequests.delete(open);
        this.#reserved -= wanted - freed;
        finished.forEach(({ slot }, i) => {
            const { success, error, leaseReleased } = results[i];
            this.#slots.delete(slot);
            suspects.remove(slot.message);
            if (success && !leaseReleased) this.#start(slot.later);
            this.#leases.remove(slot); // Only now, so that the later messages keep the lease's deadline.
            if (!success && !slot.attempt.stopped) console.warn(`The ack of the job ${slot.message.transactionId} of ${slot.message.queue} failed: ${error}`);
        });
        this.#start(next?.messages ?? []);
        if (next?.messages?.length) this.#canFetch = true;
        changes.notify();
        setImmediate(() => this.#flush());
    }
}

/** @type {(slot: Slot) => void} */
const giveBack = ({ attempt }) => attempt.stop('the worker is stopping', { status: 'retry' });
