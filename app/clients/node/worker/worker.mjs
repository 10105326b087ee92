// Connects the parts of a worker, and starts and stops them. A job comes from Polls or with the
// answer to an ack, gets a Slot, waits in the LocalQueue, passes through the Runner, and leaves
// through AckBatches. app/clients/README.md explains the requests.
import { AsyncResource } from 'node:async_hooks';
import { Attempt } from '../execution/attempt.mjs';
import { installGuards, removeGuards } from '../execution/stray_errors.mjs';
import { AckBatches } from './ack_batches.mjs';
import { BlockedLoop } from './blocked_loop.mjs';
import { Heartbeat } from './heartbeat.mjs';
import { Leases } from './leases.mjs';
import { LocalQueue } from './local_queue.mjs';
import { Polls } from './polls.mjs';
import { Preparation } from './preparation.mjs';
import { changes, suspects } from './process_state.mjs';
import { Reports } from './reports.mjs';
import { CLEAN_UP_MS, Runner } from './runner.mjs';
import { Slot } from './slot.mjs';
import { Source } from './source.mjs';
import { Stuck } from './stuck.mjs';
import { atMost } from './waiting.mjs';
import { recordsOf, settingsOf } from './work_options.mjs';

/**
 * @import { Groups } from '../client/groups.mjs'
 * @import { Queues } from '../client/queues.mjs'
 * @import { Broker } from '../http/broker.mjs'
 * @import { Handlers } from '../types.mjs'
 * @import { AckResult, Message } from './acks.mjs'
 * @import { Arrival } from './slot.mjs'
 * @import { QueueWork } from './work_options.mjs'
 */

/** @typedef {import('./work_options.mjs').WorkOptions} WorkOptions */

/** After handlers have blocked the event loop for this long, acks and renewals get a turn. */
const BLOCKED_MS = 500;
/** The longest such turn. */
const CATCH_UP_MS = 2000;

/** Runs jobs from its creation by `jobs.work()` until its `stop()`. */
export class Worker {
    #options;
    /** @type {Map<string, Source>} by queue */
    #sources;
    /** @type {Set<Slot>} until the ack is answered */
    #slots = new Set();
    /** Whether the latest request for jobs was answered. */
    #canFetch = false;
    #stopping = false;
    #isStopping = () => this.#stopping;
    /** Each job starts from the context of the call of work(). */
    #context = new AsyncResource('QueenWorker');
    /** Is closed when the last polls have ended. */
    #pollBroker;
    /** Is closed at the end of a stop. */
    #jobBroker;
    #reports;
    /** @type {LocalQueue<Source, Slot>} */
    #localQueue;
    #stuck;
    #leases;
    #heartbeat;
    #preparation;
    #polls;
    #acks;
    #runner;
    #done;

    /**
     * @param {{ broker: Broker, queues: Queues, groups: Groups }} parts
     * @param {Handlers | QueueWork[]} handlers
     * @param {WorkOptions} options
     */
    constructor({ broker, queues, groups }, handlers, options) {
        const records = recordsOf(handlers);
        this.#options = settingsOf(options);
        const sources = records.map((work) => new Source(work, queues, this.#options.concurrency));
        this.#sources = new Map(sources.map((source) => [source.work.queue, source]));
        this.#reports = new Reports(this.#options);
        this.#pollBroker = this.#copyOf(broker);
        this.#jobBroker = this.#copyOf(broker);
        this.#localQueue = new LocalQueue(sources, this.#options.concurrency);
        this.#stuck = new Stuck(sources, this.#options.concurrency, (text) => {
            if (!this.#stopping) this.#reports.warn(text);
        });
        this.#leases = new Leases(this.#jobBroker, this.#options.leaseSeconds);
        this.#heartbeat = new Heartbeat(
            this.#copyOf(broker),
            () => this.#describe(),
            (wanted) => this.#preparation.answerHeartbeat(wanted),
        );
        this.#preparation = new Preparation(
            { broker: this.#pollBroker, queues, groups },
            sources,
            this.#heartbeat.workerId,
        );
        this.#polls = this.#newPolls();
        this.#acks = this.#newAcks();
        this.#runner = this.#newRunner(queues);
        this.#done = this.#work();
    }

    /**
     * Takes no more jobs, and waits for the running ones. After `graceSeconds`, it tells them to
     * stop and gives them back, which uses no retry. It may be called more than once.
     * @returns {Promise<void>} resolves when the jobs have ended and the broker knows it
     * @example
     * process.once('SIGTERM', worker.stop);
     */
    stop = async () => {
        if (!this.#stopping) this.#takeNoMore();
        const endGrace = () => {
            for (const slot of this.#slots) slot.giveBack();
            timer = setTimeout(() => this.#hangUp(), CLEAN_UP_MS);
        };
        let timer = setTimeout(endGrace, this.#options.graceSeconds * 1000);
        await this.#done;
        clearTimeout(timer);
    };

    /**
     * Whether the worker can take and finish the jobs of all its queues. It makes no request.
     * @returns {boolean}
     * @example
     * app.get('/health', (request, response) => response.sendStatus(worker.healthy() ? 200 : 503));
     */
    healthy = () => {
        const isWorking = this.#preparation.isComplete && !this.#stopping;
        const reachesBroker = this.#canFetch && !this.#heartbeat.seesOutage;
        const canFinish = this.#leases.areHeld && !this.#acks.areFailing;
        const hasSlots = this.#stuck.sources.length === 0;
        return isWorking && reachesBroker && canFinish && hasSlots;
    };

    #takeNoMore() {
        this.#stopping = true;
        this.#runner.giveBackWaiting();
        changes.notify();
        void this.#polls.end().then(() => this.#pollBroker.close());
    }

    #hangUp() {
        if (this.#polls.isOpen) {
            this.#reports.warn(
                'The worker has stopped without the answer to a poll; any jobs in it stay leased',
            );
        }
        this.#pollBroker.close();
        this.#jobBroker.close();
    }

    /** @param {Broker} broker */
    #copyOf(broker) {
        const copy = broker.copy();
        copy.warn = this.#reports.warn;
        const hasTasks = [...this.#sources.values()].every(({ work }) => work.definition);
        if (hasTasks) copy.task = 'plain';
        return copy;
    }

    #newPolls() {
        return new Polls({
            broker: this.#pollBroker,
            heartbeat: this.#heartbeat,
            localQueue: this.#localQueue,
            concurrency: this.#options.concurrency,
            queueCount: this.#sources.size,
            leaseSeconds: this.#options.leaseSeconds,
            isStopping: this.#isStopping,
            defineAgain: () => this.#preparation.defineAgain(),
            onAnswer: (messages) => this.#receive(messages),
            onFailure: () => {
                this.#canFetch = false;
            },
        });
    }

    #newAcks() {
        return new AckBatches({
            broker: this.#jobBroker,
            localQueue: this.#localQueue,
            leaseSeconds: this.#options.leaseSeconds,
            isStopping: this.#isStopping,
            onResult: (slot, result) => this.#remove(slot, result),
            onJobs: (messages) => this.#receive(messages),
        });
    }

    /** @param {Queues} queues */
    #newRunner(queues) {
        const blockedMs = Math.min(BLOCKED_MS, this.#leases.intervalMs);
        return new Runner({
            options: this.#options,
            queues,
            localQueue: this.#localQueue,
            blockedLoop: new BlockedLoop(blockedMs, () => this.#catchUp()),
            acks: this.#acks,
            reports: this.#reports,
            stuck: this.#stuck,
            isStopping: this.#isStopping,
        });
    }

    async #work() {
        if (this.#options.contain) installGuards();
        await Promise.all([this.#preparation.run(this.#isStopping), this.#pollUntilStop()]);
        await changes.until(() => this.#slots.size === 0);
        this.#pollBroker.close(); // It ends the repeats of definitions.
        this.#leases.stop();
        await Promise.all([this.#heartbeat.stop(), this.#runner.cleanUp()]);
        // A progress report or a look-up may still be open.
        setTimeout(() => this.#jobBroker.close(), CLEAN_UP_MS).unref();
        if (this.#options.contain) removeGuards();
    }

    async #pollUntilStop() {
        const sources = [...this.#sources.values()];
        const isReady = () => this.#preparation.allowsPolls && sources.some((each) => each.isReady);
        await changes.until(() => this.#stopping || isReady());
        if (this.#stopping) return;
        this.#heartbeat.start();
        await this.#polls.run();
    }

    /** The content of a heartbeat. */
    #describe() {
        const sources = [...this.#sources.values()];
        const prepared = sources.filter((source) => source.consumerGroup !== undefined);
        const stuck = new Set(this.#stuck.sources);
        return {
            concurrency: this.#options.concurrency,
            queues: prepared.map((source) => ({
                queue: source.work.queue,
                consumerGroup: source.consumerGroup,
                stuck: stuck.has(source),
            })),
            leases: [...this.#slots].map(({ message }) => message.leaseId),
            stopping: this.#stopping,
        };
    }

    /** @param {Message[]} answer the messages of one queue, or none */
    #receive(answer) {
        this.#canFetch = true;
        const source = this.#sources.get(answer[0]?.queue);
        if (!source) return;
        const alone = answer.length === 1;
        const isRedelivery = answer[0].deliveryAttempt > 1;
        const bytes = Math.ceil(sizeOf(answer) / answer.length);
        this.#localQueue.noteAnswer({ source, alone, isRedelivery, bytes }, performance.now());
        for (const messages of byPartition(answer)) {
            this.#start({ source, messages, alone, isRedelivery, bytes });
        }
    }

    /** @param {Arrival} arrival */
    #start(arrival) {
        this.#context.runInAsyncScope(() => {
            const [message] = arrival.messages;
            const attempt = new Attempt(this.#jobBroker, message, this.#options.contain);
            const slot = new Slot(arrival, attempt, this.#localQueue);
            this.#slots.add(slot);
            this.#leases.add(slot);
            this.#runner.run(slot);
        });
    }

    /**
     * Forgets a job whose ack is answered, and starts the next message of its partition.
     * @param {Slot} slot
     * @param {AckResult} result
     */
    #remove(slot, { success, error, leaseReleased }) {
        const { source, message, later, isRedelivery, bytes } = slot;
        this.#slots.delete(slot);
        suspects.remove(message);
        const continues = later.length > 0 && success && !leaseReleased;
        if (continues) this.#start({ source, messages: later, alone: false, isRedelivery, bytes });
        this.#leases.remove(slot); // Only now, so that the later messages keep the deadline.
        if (success || slot.attempt.stopped) return;
        const { transactionId, queue } = message;
        this.#reports.warn(`The ack of the job ${transactionId} of ${queue} failed: ${error}`);
    }

    /** Waits for the acks and renewals that blocking handlers have delayed. */
    #catchUp() {
        const acked = changes.until(() => this.#acks.areAnswered);
        const limitMs = Math.min(this.#leases.intervalMs, CATCH_UP_MS);
        return atMost(limitMs, Promise.all([acked, this.#leases.renewed]));
    }
}

/**
 * Each job has a partitionId of its own. Messages that share one must run in order.
 * @param {Message[]} messages
 * @returns {Iterable<Message[]>}
 */
function byPartition(messages) {
    const partitions = new Map();
    for (const message of messages) {
        const partition = partitions.get(message.partitionId);
        if (partition) partition.push(message);
        else partitions.set(message.partitionId, [message]);
    }
    return partitions.values();
}

/** @param {Message[]} messages */
function sizeOf(messages) {
    return Buffer.byteLength(JSON.stringify(messages.map(({ data, headers }) => [data, headers])));
}
