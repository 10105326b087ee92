// Writes a random program from a seed, while it runs. Each program has a random subset of the features, so that those few meet often.
import { random } from '../random.mjs';
import { FEATURES } from './features.mjs';
import { FINISH } from './lockstep.mjs';

/**
 * @typedef {import('./client.mjs').Step} Step
 * @typedef {import('./client.mjs').Delivery} Delivery
 */

// A dotted name gives a queue its namespace and task.
const QUEUES = ['shop.mail', 'shop.bill', 'bank.mail'];
const LABELS = [{ namespace: 'shop' }, { namespace: 'shop' }, { task: 'mail' }, { namespace: 'shop', task: 'mail' }];
const FAILURES = ['failed', 'failed', 'retry', 'dlq'];
const MOST_BATCHES_IN_A_ROW = 6;

/** @type {<T>(count: number, make: () => T) => T[]} */
const times = (count, make) => Array.from({ length: count }, make);

export class Author {
    /** @type {string[]} the queues that the program has begun to use */
    #queues = [];
    /** @type {Set<string>} */
    #jobQueues = new Set();
    /** @type {{queue: string, id: string}[]} */
    #pushed = [];
    /** @type {Delivery[][]} those that the program has not acked, or only in part */
    #batches = [];
    /** @type {Step[]} */
    #pops = [];
    #ids = 0;

    /** @param {number} seed @param {import('./client.mjs').Client} client of the release */
    constructor(seed, client) {
        const { below, chance, pick } = random(seed);
        Object.assign(this, { below, chance, pick, client });
        this.features = new Map(Object.entries(FEATURES).filter(([, { share }]) => chance(share)));
        if (this.has('labels')) this.features.set('groups', FEATURES.groups);
        if (this.has('flows') || this.has('uniqueKeys')) this.features.set('jobs', FEATURES.jobs);
        this.groups = [...this.has('groups') ? ['g', 'h'].slice(chance(0.7) ? 0 : 1) : [], ...this.has('noGroup') || !this.has('groups') ? [undefined] : []];
        this.failureShare = this.has('failures') ? pick([0.1, 0.3, 0.6]) : 0;
    }

    /** @param {keyof FEATURES} feature */
    has(feature) {
        return this.features.has(feature);
    }

    /** Whether to use a feature now. @param {keyof FEATURES} feature @param {number} share */
    uses(feature, share) {
        return this.has(feature) && this.chance(share);
    }

    /** A random part of these fields. @param {Record<string, unknown>} fields */
    some(fields, share = 0.3) {
        return Object.fromEntries(Object.entries(fields).filter(() => this.chance(share)));
    }

    /** What the program's features add. @param {'options' | 'item' | 'pop' | 'ack'} kind @returns {Record<string, any>} */
    #fields(kind) {
        return Object.assign({}, ...[...this.features.values()].map((feature) => feature[kind]?.(this)));
    }

    /** The newest queue has the least history, so it gets more turns. */
    queue() {
        return this.chance(0.4) ? this.#queues.at(-1) : this.pick(this.#queues);
    }

    group() {
        return this.pick(this.groups);
    }

    partition() {
        if (this.uses('manyPartitions', 0.8)) return `p${this.below(12)}`;
        return this.uses('partitions', this.has('jobs') ? 0.3 : 0.8) ? `p${this.below(3)}` : undefined;
    }

    newId() {
        return `m${++this.#ids}`;
    }

    /** A message that was pushed, usually of late. */
    message() {
        return this.pick(this.#pushed.slice(this.chance(0.6) ? -4 : 0)) ?? { queue: this.queue(), id: 'm0' };
    }

    /** A message that was delivered, with its group. */
    delivered() {
        const { queue, id, consumerGroup } = this.pick(this.client.deliveries.slice(-6)) ?? this.message();
        return { queue, id, consumerGroup };
    }

    item(queue = this.queue()) {
        const id = this.uses('repeatedIds', 0.25) ? this.message().id : this.newId();
        this.#pushed.push({ queue, id });
        const item = { queue, id, partition: this.partition(), ...this.#fields('item') };
        if (item.partition || !this.#jobQueues.has(queue)) delete item.uniqueKey;
        if (!this.#jobQueues.has(queue) || !this.uses('flows', 0.7)) return item;
        const rule = this.pick([{}, { concurrency: 1 }, { concurrency: 1 }, { concurrency: 2, cooldownSeconds: 1800 }, { after: this.pick(['completed', 'ended']) }]);
        return { queue, id, delaySeconds: item.delaySeconds, flow: { key: this.pick(['f', 'f', 'e']), ...rule, strict: true } };
    }

    /** @param {string} queue @returns {Step} */
    #configure(queue) {
        const options = this.#fields('options');
        if (options.profile) this.#jobQueues.add(queue);
        return { do: 'configure', queue, options };
    }

    /** Without a configure, the first push or pop creates the queue. @returns {Iterable<Step>} */
    * #addQueue() {
        const queue = QUEUES[this.#queues.length];
        if (!queue) return;
        this.#queues.push(queue);
        if (this.chance(0.9)) yield this.#configure(queue);
    }

    /** @returns {Step} */
    #push() {
        const queue = this.chance(0.8) ? this.queue() : undefined;
        const count = this.uses('manyPartitions', 0.5) && !this.has('maxSize') ? 12 : this.pick([1, 1, 2, 3, 4]);
        return { do: 'push', items: times(count, () => this.item(queue)) };
    }

    /** Real consumers repeat their pop. @returns {Step} */
    #pop() {
        if (this.#pops.length > 0 && this.chance(0.3)) return this.pick(this.#pops);
        let source = { queue: this.message().queue };
        if (this.uses('labels', 0.5)) source = this.pick(LABELS);
        else if (this.uses('popLists', 0.4)) source = { queues: [...new Set(times(3, () => this.queue()))].map((queue) => ({ queue })) };
        else if (this.uses('popPartitions', 0.4)) source.partition = this.partition() ?? 'Default';
        this.#pops.push({ do: 'pop', ...source, consumerGroup: this.group(), ...this.#fields('pop') });
        return this.#pops.at(-1);
    }

    /** @param {{queue: string, id: string, consumerGroup?: string, leaseId?: string}[]} messages of one group @returns {Step} */
    #ack(messages) {
        const { consumerGroup } = messages[0];
        const withoutLease = this.uses('acksWithoutLease', 0.7) || undefined;
        const status = () => (this.chance(this.failureShare) ? this.pick(FAILURES) : undefined);
        const ofAll = this.chance(0.3) ? { status: status() } : {}; // as a handler of whole batches does
        const acks = messages.map(({ queue, id }) => ({ queue, id, status: status(), ...ofAll, withoutLease, ...this.#fields('ack') }));
        for (const ack of acks) {
            if (ack.status !== 'retry') delete ack.unstarted;
            if (ack.status !== 'retry' && ack.status !== 'failed') delete ack.delaySeconds;
        }
        if (this.uses('transactions', 0.5)) {
            return { do: 'transaction', consumerGroup, acks, items: times(this.below(3), () => this.item()), ...this.some({ requireLeases: true }) };
        }
        // The pop may overtake the acks, and would then lease a message that an ack without a lease names.
        const popsToo = this.uses('ackAndPop', 0.5) && !withoutLease && messages.every(({ leaseId }) => leaseId);
        const next = popsToo ? [{ queue: this.queue(), batch: 1 + this.below(2) }] : undefined;
        return { do: 'ack', consumerGroup, acks, next, ...this.some({ asBatch: true }) };
    }

    /** Acks a batch in one call, or one message after the other. Some may be left out or out of order. @param {Delivery[]} batch @returns {Iterable<Step>} */
    * #settle(batch) {
        let messages = batch;
        if (this.uses('strayAcks', 0.4)) messages = times(1 + this.below(batch.length), () => this.pick(batch));
        if (messages.length > 4 || this.chance(0.5)) yield this.#ack(messages);
        else for (const message of messages) yield this.#ack([message]);
    }

    /** @returns {Iterable<Step>} */
    * #consume() {
        const pop = this.#pop();
        for (let left = 1 + this.below(MOST_BATCHES_IN_A_ROW); left > 0; left--) {
            yield pop;
            if (this.client.received.length === 0) return;
            if (!pop.autoAck) yield* this.#settle(this.client.received);
        }
    }

    /** @returns {Iterable<Step>} */
    * #hold() {
        yield this.#pop();
        if (this.client.received.length > 0) this.#batches.push(this.client.received);
    }

    /** @returns {Iterable<Step>} */
    * #settleHeld() {
        if (this.#batches.length > 0) yield* this.#settle(this.#batches.splice(this.below(this.#batches.length), 1)[0]);
    }

    /** Acks a message whatever its state: settled, held by another, or not yet delivered. @returns {Step} */
    #strayAck() {
        return this.#ack([this.chance(0.6) ? this.delivered() : { ...this.message(), consumerGroup: this.group() }]);
    }

    /** Reads what the program has left behind, which costs little and shows much. @returns {Iterable<Step>} */
    * #inspect() {
        for (const queue of this.#queues) {
            yield { do: 'depth', queue };
            yield { do: this.#jobQueues.has(queue) ? 'listJobs' : 'listMessages', queue };
        }
        if (this.has('flows')) yield { do: 'showFlow', key: 'f' };
    }

    /** @param {number} length the least number of steps @returns {Iterable<Step>} */
    * program(length) {
        const ownSteps = [...this.features.values()].flatMap(({ steps }) => (steps ? [steps] : []));
        /** @type {[number, () => Iterable<Step>][]} */
        const weighted = [
            [6, () => [this.#push()]],
            [5, () => this.#consume()],
            [3, () => this.#hold()],
            [3, () => this.#settleHeld()],
            [this.has('strayAcks') ? 3 : 0, () => [this.#strayAck()]],
            [this.has('lateQueues') ? 3 : 0, () => this.#addQueue()],
            [1, () => [this.#configure(this.queue())]],
            [Math.min(3 * ownSteps.length, 10), () => [this.pick(this.pick(ownSteps))(this)]],
        ];
        const actions = weighted.flatMap(([weight, action]) => Array(weight).fill(action));
        for (let count = this.has('lateQueues') ? 1 : 1 + this.below(2); count > 0; count--) yield* this.#addQueue();
        for (let done = 0; done < length;) {
            for (const step of this.pick(actions)()) {
                done++;
                yield JSON.parse(JSON.stringify(step));
            }
        }
        yield* this.#inspect();
        yield FINISH;
    }
}
