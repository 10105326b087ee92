// A seeded random walk over one queue. Every step goes to the server and to the model, and the answers must agree.
// The steps depend on the seed alone, so two servers that agree with the model agree with each other.
import assert from 'node:assert/strict';
import { QUEUE_MODE, sleep, unique } from './queen.mjs';
import { QueueModel } from './queue_model.mjs';
import { random } from './random.mjs';

const PARTITIONS = ['p0', 'p1', 'p2'];
const GROUPS = [QUEUE_MODE, 'g'];
const STATUSES = ['completed', 'completed', 'completed', 'failed', 'failed', 'retry', 'dlq'];
const STEPS = Object.entries({ push: 16, popPartition: 14, popQueue: 18, ack: 34, transaction: 12, seek: 4, expire: 1, abandon: 1 })
    .flatMap(([name, weight]) => Array(weight).fill(name));
const WAIT = { wait: true, timeout: 20000 };

export class QueueWalk {
    queue = unique('model');
    history = []; // one line per comparison, for the report of a failure
    held = new Map(); // cursor -> the batch that its consumer still believes it holds
    lastId = 0;

    constructor(queen, seed) {
        Object.assign(this, { queen, seed, random: random(seed) });
        this.model = new QueueModel({ partitions: PARTITIONS, groups: GROUPS, retryLimit: seed % 3, keepsDeadLetters: seed % 4 !== 0 });
    }

    async run(steps) {
        const { retryLimit, keepsDeadLetters } = this.model;
        await this.queen.configure(this.queue, { leaseTime: 3600, retryLimit, deadLetterQueue: keepsDeadLetters, dlqAfterMaxRetries: keepsDeadLetters });
        await this.push(PARTITIONS.map((partition) => ({ partition, id: `first-${partition}` })));
        for (const group of GROUPS) await this.popQueue(group);
        for (let step = 0; step < steps; step++) await this[this.random.pick(STEPS)]();
        await this.checkStored();
    }

    expect(step, actual, expected) {
        this.history.push(`${step} -> ${JSON.stringify(actual)}`);
        assert.deepEqual(actual, expected,
            `seed ${this.seed}, last steps:\n${this.history.slice(-25).join('\n')}\nthe model expects ${JSON.stringify(expected)}`);
    }

    someMessages(count) {
        return Array.from({ length: count }, () => {
            const partition = this.random.pick(PARTITIONS);
            return { partition, id: this.random.chance(0.1) ? this.random.pick(this.model.logs[partition]) : `m${++this.lastId}` };
        });
    }

    pushItem({ partition, id }) {
        return { queue: this.queue, partition, transactionId: id, payload: { id } };
    }

    async push(messages = this.someMessages(1 + this.random.below(8))) {
        const answer = await this.queen.pushItems(messages.map((message) => this.pushItem(message)));
        this.expect(`push ${JSON.stringify(messages)}`, answer.json.map((item) => item.status),
            messages.map(({ partition, id }) => this.model.push(partition, id)));
    }

    somePop(group) {
        return { consumerGroup: group === QUEUE_MODE ? undefined : group, batch: 1 + this.random.below(5) };
    }

    delivered(cursor, parameters, { messages, partitionId, leaseId }) {
        const { ids, attempt } = this.model.pop(cursor, parameters.batch, parameters.autoAck);
        this.expect(`pop ${cursor.partition} ${JSON.stringify(parameters)}`,
            messages.map((m) => [m.transactionId, m.data.id, m.deliveryAttempt]), ids.map((id) => [id, id, attempt]));
        if (!parameters.autoAck) this.held.set(cursor, { cursor, lease: cursor.lease, ids, partitionId, leaseId });
    }

    async popPartition(cursor = this.random.pick(this.model.cursors), more = { autoAck: this.random.chance(0.2) }) {
        const parameters = { ...this.somePop(cursor.group), ...more };
        const claimable = this.model.claimable(cursor);
        const answer = await this.queen.popPartition(this.queue, cursor.partition, { ...parameters, ...(claimable && WAIT) });
        this.expect(`status of pop ${cursor.group} ${cursor.partition}`, answer.status, claimable ? 200 : 204);
        if (claimable) this.delivered(cursor, parameters, answer.json);
    }

    /* The server chooses the partition, so this sends one concurrent pop for each that is claimable. */
    async popQueue(group = this.random.pick(GROUPS)) {
        const parameters = this.somePop(group);
        const cursors = this.model.cursors.filter((cursor) => cursor.group === group && this.model.claimable(cursor));
        const answers = await Promise.all(cursors.map(() => this.queen.pop(this.queue, { ...parameters, ...WAIT })));
        const partitions = answers.map((answer) => answer.status === 200 && answer.json.partition);
        this.expect(`partitions of pops ${group}`, [...partitions].sort(), cursors.map((cursor) => cursor.partition));
        for (const cursor of cursors) this.delivered(cursor, parameters, answers[partitions.indexOf(cursor.partition)].json);
        this.expect(`one more pop ${group}`, (await this.queen.pop(this.queue, parameters)).status, 204);
    }

    someMarks(ids) {
        if (this.random.chance(0.4)) return ids.map((id) => ({ id, status: 'completed' }));
        const always = this.random.pick(ids);
        const marks = ids.filter((id) => id === always || this.random.chance(0.4)).map((id) => ({ id, status: this.random.pick(STATUSES) }));
        if (this.random.chance(0.1)) marks.push({ id: 'never-pushed', status: 'completed' });
        return this.random.chance(0.3) ? marks.reverse() : marks;
    }

    /* Acks for some of the batches that one group holds. */
    someAcks() {
        const group = this.random.pick(GROUPS);
        return [...this.held.values()].filter(({ cursor }) => cursor.group === group && this.random.chance(0.7))
            .map((batch) => ({ ...batch, marks: this.someMarks(batch.ids) }));
    }

    forgetEnded(acks) {
        for (const { cursor } of acks) if (!cursor.lease?.live) this.held.delete(cursor);
    }

    async ack() {
        let acks = this.someAcks();
        if (acks.length === 0) return;
        const anonymous = this.random.chance(0.15) && acks.every(({ cursor }) => cursor.lease?.live);
        if (anonymous) acks = acks.map((ack) => ({ ...ack, lease: null, leaseId: undefined }));
        const expected = acks.flatMap(({ cursor, lease, marks }) => this.model.ack(cursor, lease, marks));
        // An ack that released its lease gets the same answer when it is repeated.
        const repeat = !anonymous && acks.every(({ cursor }) => !cursor.lease) && this.random.chance(0.3);
        for (const name of repeat ? ['ack', 'repeated ack'] : ['ack']) {
            const answer = await this.queen.ackBatch(acks.flatMap(ackItems), acks[0].cursor.group);
            this.expect(`${name} ${acks.map(ackText)}`,
                answer.json.map(({ success, error, leaseReleased, dlq, noop }) => ({ success, error, leaseReleased, dlq, noop })), expected);
        }
        this.forgetEnded(acks);
    }

    async transaction() {
        const pushes = this.someMessages(1 + this.random.below(3));
        const acks = this.someAcks();
        const { json } = await this.queen.post('/api/v1/transaction', {
            operations: [
                ...acks.flatMap((ack) => ackItems(ack).map((item) => ({ type: 'ack', consumerGroup: ack.cursor.group, ...item }))),
                ...pushes.map((message) => ({ type: 'push', ...this.pushItem(message) })),
            ],
        });
        this.expect(`transaction ${JSON.stringify(pushes)} ${acks.map(ackText)}`, json.success ? 'committed' : json.reason,
            this.model.transaction(pushes, acks));
        this.forgetEnded(acks);
    }

    async seek(cursor = this.random.pick(this.model.cursors), toEnd = this.random.chance(0.5)) {
        const target = `/api/v1/consumer-groups/${cursor.group}/queues/${this.queue}/partitions/${cursor.partition}/seek`;
        const answer = await this.queen.post(target, toEnd ? { toEnd } : { timestamp: '1970-01-01T00:00:00Z' });
        this.expect(`seek ${cursor.group} ${cursor.partition} to the ${toEnd ? 'end' : 'start'}`, answer.status, 200);
        this.model.moveTo(cursor, toEnd ? this.model.logs[cursor.partition].length : 0);
    }

    /* Backdates a lease in any state, partly acked too, so that no step has to beat a clock. */
    async expire() {
        const batch = this.random.pick([...this.held.values()].filter(({ cursor }) => cursor.lease?.live));
        if (!batch) return;
        const expired = await this.queen.instance.psql(
            `update queen.log_consumers set lease_expires_at = now() - interval '1 second' where worker_id = '${batch.leaseId}' returning 1`);
        this.expect(`expire ${batch.cursor.group} ${batch.cursor.partition}`, expired, '1');
        batch.lease.live = false;
    }

    /* Takes a short lease and lets it run out. */
    async abandon() {
        const cursor = this.random.pick(this.model.cursors.filter((candidate) => this.model.claimable(candidate)));
        if (!cursor) return;
        await this.popPartition(cursor, { leaseSeconds: 1 });
        await sleep(1050);
        cursor.lease.live = false;
    }

    async checkStored() {
        for (const cursor of this.model.cursors) {
            await this.seek(cursor, false);
            await this.popPartition(cursor, { batch: 10000 });
        }
        const { messages } = (await this.queen.dlq({ queue: this.queue, limit: 1000 })).json;
        this.expect('dead letters', messages.map((m) => [m.consumerGroup, m.partition, m.data.id]).sort(), this.model.deadLetters.sort());
    }
}

function ackItems({ marks, partitionId, leaseId }) {
    return marks.map(({ id, status }) => ({ transactionId: id, partitionId, leaseId, status }));
}

function ackText({ cursor, lease, marks }) {
    return `${cursor.group} ${cursor.partition}${lease ? '' : ' without lease id'} [${marks.map(({ id, status }) => `${id}:${status}`)}]`;
}
