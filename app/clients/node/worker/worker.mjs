// Fetches jobs for a fixed number of slots, runs them and acks them. ../README.md explains the requests.
import { AsyncResource } from 'node:async_hooks';
import { requestFailure } from '../errors.mjs';
import { Attempt } from '../execution/attempt.mjs';
import { processWide } from '../execution/process_wide.mjs';
import { installGuards, removeGuards } from '../execution/stray_errors.mjs';
import { backoffMs, POLL_SECONDS } from '../http/broker.mjs';
import { ackOf, sendAcks } from './acks.mjs';
import { Demand, MAX_AHEAD } from './demand.mjs';
import { Heartbeat } from './heartbeat.mjs';
import { Leases } from './leases.mjs';
import { Reports } from './reports.mjs';
import { Source } from './source.mjs';
import { Starts } from './starts.mjs';
import { Suspects } from './suspects.mjs';
import { Turns } from './turns.mjs';
import { atMost, Changes } from './waiting.mjs';
import { recordsOf, settingsOf } from './work_options.mjs';

const ACK_REQUESTS = 2; // While this many are open, further acks gather into one.
const ACK_JOBS = MAX_AHEAD / ACK_REQUESTS; // So the broker serves one part while the worker runs the other.
const PREPARATIONS = 4; // of queues, at a time
const BLOCKED_MS = 500; // After handlers have blocked the event loop for this long, acks and renewals get a turn.
const CATCH_UP_MS = 2000; // The longest such turn.
const CLEAN_UP_MS = 2000; // A stop waits this long for the handlers that it has interrupted, and for their acks.
const CUT_POLL_MS = 1000; // A long poll that breaks after this time may only have been idle for too long.
const LAST_POLL_MS = 250; // A stop waits this long for an answer that may be on its way.
const PARTIAL_POLL_MS = 250; // The wait of a poll that leaves a queue out. Ending one early could lose its answer.
const EMPTY_POLL_MS = 500; // The least time for an empty poll, which a broker in maintenance answers at once.

// A crash ends all workers of the process, so they share these.
const changes = processWide('changes', () => new Changes());
const suspects = processWide('suspects', () => new Suspects(changes.notify));

/**
 * @typedef {import('./work_options.mjs').WorkOptions} WorkOptions
 * @typedef {import('./acks.mjs').Message} Message
 * @typedef {{ slot: Slot, ack: import('./acks.mjs').Ack }} Finished
 *
 * @typedef {object} Slot
 * @property {Source} source
 * @property {Message} message
 * @property {Message[]} later the next messages of an ordered partition
 * @property {boolean} alone whether it has its lease to itself, so that a crash counts against it
 * @property {number} bytes its share of the answer
 * @property {Attempt} attempt
 * @property {number} holds it counts in source.held until both its ack and a hung handler have let go
 */

export class Worker {
    #parts;
    #options;
    /** @type {Map<string, Source>} by queue */
    #sources;
    /** @type {Source[]} */
    #unprepared;
    /** @type {Set<Slot>} until the ack is answered */
    #slots = new Set();
    /** @type {Finished[]} */
    #finished = [];
    /** @type {Set<Slot>} with holdSlots, those whose handler has outlasted its attempt */
    #hung = new Set();
    /** @type {Set<Promise<void>>} of the handlers that were told to stop just now, and of onError */
    #cleanUps = new Set();
    /** @type {Set<{ failing: boolean }>} */
    #ackRequests = new Set();
    #answers = 0;
    #started = false; // whether every queue has been tried
    #polling = false;
    #canFetch = false; // by the latest request for jobs
    #stopping = false;
    #context = new AsyncResource('QueenWorker'); // Each job starts from the context of the call of work().
    #pollBroker; // closed at the start of a stop
    #jobBroker; // closed at its end
    #reports;
    #demand;
    #turns;
    #starts;
    #leases;
    #heartbeat;
    #done;

    /**
     * @param {{ broker: import('../http/broker.mjs').Broker, queues: import('../client/queues.mjs').Queues, groups: import('../client/groups.mjs').Groups }} parts
     * @param {import('../types.mjs').Handlers | import('./work_options.mjs').QueueWork[]} handlers
     * @param {WorkOptions} options
     */
    constructor(parts, handlers, options) {
        const sources = recordsOf(handlers).map((work) => new Source(work, parts.queues));
        this.#options = settingsOf(options);
        this.#parts = parts;
        this.#sources = new Map(sources.map((source) => [source.work.queue, source]));
        this.#unprepared = sources;
        this.#reports = new Reports(this.#options);
        const newBroker = () => Object.assign(parts.broker.copy(), { warn: this.#reports.warn });
        this.#pollBroker = newBroker();
        this.#jobBroker = newBroker();
        this.#leases = new Leases(this.#jobBroker, this.#options.leaseSeconds);
        this.#starts = new Starts(Math.min(BLOCKED_MS, this.#leases.intervalMs), () =>
            this.#catchUp(),
        );
        this.#demand = new Demand(sources, this.#options.concurrency);
        this.#turns = new Turns(sources, this.#options.concurrency);
        this.#heartbeat = new Heartbeat(newBroker(), () => ({
            concurrency: this.#options.concurrency,
            queues: sources.flatMap(({ work: { queue }, consumerGroup }) =>
                consumerGroup === undefined ? [] : { queue, consumerGroup },
            ),
            leases: [...this.#slots].map(({ message }) => message.leaseId),
            stopping: this.#stopping,
        }));
        this.#done = this.#work();
    }

    /** Takes no more jobs, and resolves when the running ones have ended and the broker knows it. */
    stop = async () => {
        this.#stopping = true;
        this.#turns.refuse();
        changes.notify();
        const timers = [
            setTimeout(() => this.#pollBroker.close(), this.#polling ? LAST_POLL_MS : 0),
            setTimeout(() => {
                this.#slots.forEach(giveBack);
                timers.push(setTimeout(() => this.#jobBroker.close(), CLEAN_UP_MS));
            }, this.#options.graceSeconds * 1000),
        ];
        await this.#done;
        timers.forEach(clearTimeout);
    };

    /** Whether the worker can take and finish jobs. It makes no request. */
    healthy = () =>
        !this.#stopping &&
        this.#canFetch &&
        this.#leases.areHeld &&
        this.#hung.size < this.#options.concurrency &&
        this.#unprepared.length === 0 &&
        !this.#heartbeat.seesOutage &&
        ![...this.#ackRequests].some(({ failing }) => failing);

    async #work() {
        if (this.#options.contain) installGuards();
        await Promise.all([this.#prepareAll(), this.#pollUntilStop()]);
        await changes.until(() => this.#slots.size === 0);
        this.#leases.stop();
        await Promise.all([this.#heartbeat.stop(), ...this.#cleanUps]);
        setTimeout(() => this.#jobBroker.close(), CLEAN_UP_MS).unref(); // A progress report or a look-up may be open.
        if (this.#options.contain) removeGuards();
    }

    /** The first poll is short, and so is the one after an error, because a long one shows only at its end that it works. */
    async #pollUntilStop() {
        const mayPoll = () => this.#started && this.#demand.hasRoom && !suspects.pausesFetching;
        for (let failures = 0, probing = true; !this.#stopping;) {
            const start = performance.now(),
                long = !probing && !suspects.current;
            try {
                if (!mayPoll()) await changes.until(() => this.#stopping || mayPoll());
                else {
                    const ask = this.#demand.open({ ahead: false }),
                        waitMs =
                            ask.length < this.#sources.size ? PARTIAL_POLL_MS : POLL_SECONDS * 1000;
                    const isEmpty = (await this.#poll(ask, long ? waitMs : 1)) === 0;
                    if (isEmpty && !probing)
                        await this.#pollBroker.pause(
                            start + Math.min(waitMs, EMPTY_POLL_MS) - performance.now(),
                        );
                    if (!isEmpty || !probing) failures = 0; // A gateway may refuse only long polls.
                    probing = false;
                }
            } catch (error) {
                probing = true;
                const wasCut =
                    long &&
                    performance.now() - start >= CUT_POLL_MS &&
                    Object(error).name !== 'TimeoutError';
                if (wasCut) failures = 0;
                if (wasCut || this.#stopping) continue;
                this.#canFetch = false;
                this.#reports.warn(
                    `The worker cannot poll, and will try again: ${requestFailure(error)}`,
                );
                await this.#pollBroker.pause(backoffMs(failures++));
            }
        }
    }

    /** A task that cannot be prepared holds up no other. Handlers by queue start together, which keeps their priorities. */
    async #prepareAll() {
        for (let failures = 0; this.#unprepared.length > 0 && !this.#stopping; failures++) {
            /** @type {Map<string, string[]>} */
            const problems = new Map();
            const rest = this.#unprepared.values();
            await Promise.all(
                Array.from({ length: PREPARATIONS }, async () => {
                    for (const source of rest) {
                        const problem = await this.#prepare(source).catch(requestFailure);
                        if (problem !== undefined)
                            problems.set(problem, [
                                ...(problems.get(problem) ?? []),
                                source.work.queue,
                            ]);
                    }
                }),
            );
            if (this.#stopping) return;
            for (const [problem, queues] of problems)
                this.#reports.warn(
                    `The worker cannot poll, and will try again: ${problem} (for ${queues.join(', ')})`,
                );
            this.#unprepared = this.#unprepared.filter(
                ({ consumerGroup }) => consumerGroup === undefined,
            );
            this.#started = this.#unprepared.every(({ work }) => work.prepare);
            changes.notify();
            if (problems.size > 0) await this.#pollBroker.pause(backoffMs(failures));
        }
    }

    /** @param {Source} source */
    async #prepare(source) {
        await source.work.prepare?.(this.#pollBroker);
        await this.#parts.queues.prepare(source.work.queue, this.#pollBroker);
        source.consumerGroup = await this.#parts.groups.choose(source.work.queue, this.#pollBroker);
    }

    /** Resolves to the number of messages. @type {(ask: import('./demand.mjs').Ask, waitMs: number) => Promise<number>} */
    async #poll(ask, waitMs) {
        this.#heartbeat.start();
        this.#polling = true;
        try {
            const answer = await this.#pollBroker.request(
                'POST',
                `pop/queues?wait=true&timeout=${waitMs}`,
                this.#listFor(ask),
            );
            this.#receive(answer?.messages ?? []);
            this.#canFetch = true;
            return answer?.messages.length ?? 0;
        } finally {
            this.#demand.close(ask);
            this.#polling = false;
            changes.notify();
        }
    }

    /** @param {import('./demand.mjs').Ask} ask */
    #listFor(ask) {
        const { leaseSeconds } = this.#options;
        return {
            queues: ask.map(
                ({
                    source: {
                        work: { queue },
                        consumerGroup,
                    },
                    jobs,
                }) => ({
                    queue,
                    consumerGroup,
                    batch: jobs,
                    partitions: jobs,
                    leaseSeconds,
                    batchRetries: true,
                }),
            ),
        };
    }

    /** Each job has a partitionId of its own. Messages that share one run in order. @param {Message[]} messages of one queue */
    #receive(messages) {
        const source = this.#sources.get(messages[0]?.queue);
        if (!source) return;
        source.noteAnswer(messages, ++this.#answers);
        /** @type {Map<string, Message[]>} */
        const partitions = new Map();
        for (const message of messages)
            partitions.set(message.partitionId, [
                ...(partitions.get(message.partitionId) ?? []),
                message,
            ]);
        for (const partition of partitions.values())
            this.#start(source, partition, messages.length === 1, source.latest.jobBytes);
    }

    /** @type {(source: Source, partition: Message[], alone: boolean, bytes: number) => void} */
    #start(source, [message, ...later], alone, bytes) {
        source.held++;
        source.heldBytes += bytes;
        this.#context.runInAsyncScope(() =>
            this.#run({
                source,
                message,
                later,
                alone,
                bytes,
                holds: 1,
                attempt: new Attempt(this.#jobBroker, message, this.#options.contain),
            }),
        );
    }

    /** @param {Slot} slot */
    async #run(slot) {
        const { source, message, attempt } = slot,
            { handler, timeoutSeconds = this.#options.timeoutSeconds } = source.work,
            { queues } = this.#parts;
        this.#slots.add(slot);
        this.#leases.add(slot);
        const delaySeconds = suspects.admit(
            message,
            queues.latestOptions.get(message.queue)?.maxDeliveries,
        );
        if (delaySeconds > 0)
            attempt.stop('the job must run apart from another', { status: 'retry', delaySeconds });
        const hasTurn = !attempt.stopped && !this.#stopping && (await this.#turns.take(slot)),
            start = performance.now();
        if (hasTurn && message === suspects.current) await this.#isolate();
        const lastAttempt = hasTurn && !this.#stopping && (await queues.isLastAttempt(message));
        if (hasTurn) await this.#starts.next();
        if (!hasTurn || this.#stopping) giveBack(slot);
        const late = `the job ran longer than timeoutSeconds, ${timeoutSeconds}`;
        const timer = setTimeout(
            () => attempt.stop(late, { status: 'failed', thrown: late }),
            timeoutSeconds * 1000,
        );
        /** @type {import('../types.mjs').RunningJob | undefined} */
        let job;
        const outcome = await attempt.run(
            (payload, running) => handler(payload, (job = running)),
            lastAttempt,
        );
        clearTimeout(timer);
        if (hasTurn) this.#endTurn(slot, start);
        // A handler that was told to stop has neither failed nor finished its work.
        const ack = ackOf(message, attempt.lostLease ? { status: 'retry' } : outcome);
        if (job && ack.error !== undefined) {
            const error =
                outcome.thrown === late
                    ? Object.assign(new Error(late), { name: 'TimeoutError' })
                    : outcome.thrown;
            this.#awaitAtStop(this.#reports.failure(job, error, ack.error));
        }
        if (this.#finished.push({ slot, ack }) === 1) setImmediate(() => this.#flush());
    }

    /** If the suspect kills the process, the leases of jobs on their way to or from it expire too. */
    async #isolate() {
        await changes.until(
            () => this.#stopping || !(this.#demand.isFetching || suspects.endangersOthers),
        );
        suspects.start();
    }

    #catchUp() {
        const acked = changes.until(() => this.#finished.length + this.#ackRequests.size === 0);
        return atMost(
            Math.min(this.#leases.intervalMs, CATCH_UP_MS),
            Promise.all([acked, this.#leases.renewed]),
        );
    }

    /** @param {Promise<void> | undefined} end */
    #awaitAtStop(end) {
        if (!end) return;
        const cleanUp = atMost(CLEAN_UP_MS, end);
        this.#cleanUps.add(cleanUp);
        cleanUp.then(() => this.#cleanUps.delete(cleanUp));
    }

    /** @type {(slot: Slot, start: number) => Promise<void>} */
    async #endTurn(slot, start) {
        const {
            source,
            attempt: { running },
        } = slot;
        source.noteEnd(performance.now() - start);
        this.#awaitAtStop(running);
        if (running && this.#options.holdSlots) {
            source.streak = 0;
            slot.holds++;
            this.#hung.add(slot);
            await running;
            this.#hung.delete(slot);
            letGo(slot);
            changes.notify();
        }
        this.#turns.end(source);
    }

    #flush() {
        while (this.#finished.length > 0 && this.#ackRequests.size < ACK_REQUESTS) {
            const all = this.#finished,
                { consumerGroup } = all[0].slot.message;
            const batch = new Set(
                all
                    .filter(({ slot }) => slot.message.consumerGroup === consumerGroup)
                    .slice(0, ACK_JOBS),
            );
            this.#finished = all.filter((each) => !batch.has(each));
            this.#ack(consumerGroup, [...batch]);
        }
    }

    /** @type {(consumerGroup: string, finished: Finished[]) => Promise<void>} */
    async #ack(consumerGroup, finished) {
        for (const { slot } of finished) if (slot.later.length === 0) letGo(slot);
        const ask =
            this.#stopping || suspects.pausesFetching
                ? []
                : this.#demand.open({ ahead: !suspects.current });
        const request = {
            consumerGroup,
            acknowledgments: finished.map(({ ack }) => ack),
            next: ask.length > 0 ? this.#listFor(ask) : undefined,
        };
        const start = performance.now(),
            deadline = start + this.#options.leaseSeconds * 1000,
            open = { failing: false };
        this.#ackRequests.add(open);
        const { results, next } = await sendAcks(
            this.#jobBroker,
            request,
            finished.map(({ slot }) => slot.message),
            () => {
                open.failing = true;
                return !this.#jobBroker.closed && performance.now() < deadline;
            },
        );
        this.#ackRequests.delete(open);
        this.#demand.close(ask);
        finished.forEach(({ slot }, i) => {
            const { success, error, leaseReleased } = results[i];
            this.#slots.delete(slot);
            suspects.remove(slot.message);
            if (slot.later.length > 0) {
                letGo(slot);
                if (success && !leaseReleased)
                    this.#start(slot.source, slot.later, false, slot.bytes);
            }
            this.#leases.remove(slot); // Only now, so that the later messages keep the lease's deadline.
            if (!success && !slot.attempt.stopped)
                this.#reports.warn(
                    `The ack of the job ${slot.message.transactionId} of ${slot.message.queue} failed: ${error}`,
                );
        });
        if (next?.messages?.length) {
            this.#demand.noteRoundTrip(performance.now() - start);
            this.#receive(next.messages);
            this.#canFetch = true;
        }
        changes.notify();
        setImmediate(() => this.#flush());
    }
}

/** @param {Slot} slot */
function letGo(slot) {
    if (--slot.holds > 0) return;
    slot.source.held--;
    slot.source.heldBytes -= slot.bytes;
}

/** @type {(slot: Slot) => void} */
const giveBack = ({ attempt }) => attempt.stop('the worker is stopping', { status: 'retry' });
