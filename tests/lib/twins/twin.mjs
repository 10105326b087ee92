// One of two brokers that get the same calls. The group `g` is plain in one, and filtered in the other.
import assert from 'node:assert/strict';
import { ageActivity } from '../internals/cursors.mjs';
import { restPartitions } from '../internals/filters.mjs';
import { measureCounts } from '../internals/message_counts.mjs';
import { FILTER_PATIENCE, holding, SCRAPE } from '../internals/named_timers.mjs';
import { query, until, useQueen } from '../queen.mjs';

export const QUEUE = 'orders';
export const GROUP_PATH = `consumer-groups/g/queues/${QUEUE}`;
export const ALWAYS = 'transactionId exists';

export class Twin {
    /** The calls of the history that have not been compared yet. */
    calls = [];
    /** Every request so far, as a method and a path. */
    requested = new Set();
    /** The names of the queue's own partitions, by id. */
    partitionNames = new Map();
    /** The last batch from each partition. */
    batches = {};

    /** where: the condition that a first pop of `g` sends; undefined = none */
    constructor(context, where) {
        Object.assign(this, { context, where });
    }

    get instance() {
        return this.context.instance;
    }

    /** A target without a leading slash is below /api/v1. Only the plain twin must answer with this kind of status. */
    async send(method, target, body, { refused = false } = {}) {
        const path = target.startsWith('/') ? target : `/api/v1/${target}`;
        const answer = await this.context.queen.request(method, path, { body: JSON.stringify(body) });
        if (!this.where) assert.equal(answer.status >= 400, refused, `${method} ${path}: ${answer.status} ${answer.text}`);
        const isJson = answer.text !== '' && answer.headers['content-type'].includes('json');
        return { method, path, status: answer.status, body: isJson ? answer.json : answer.text };
    }

    /** Resolves to the answer's body, which is compared with nothing. */
    async peek(target) {
        return (await this.send('GET', target)).body;
    }

    /** Sends a request whose answer the caller will compare. */
    async read(method, target, body, expectation) {
        const call = await this.send(method, target, body, expectation);
        this.requested.add(`${method} ${call.path.slice(1).split('?')[0]}`);
        return call;
    }

    /** A call of the history. Resolves to the answer's body. */
    async call(method, target, body, expectation) {
        const call = await this.read(method, target, body, expectation);
        this.calls.push({ ...call, sent: body });
        await this.judged();
        return call.body;
    }

    post(target, body = {}, expectation = {}) {
        return this.call('POST', target, body, expectation);
    }

    /** The ids are the partition's name with each offset, so an answer's id shows its offset. */
    push(partition, ...offsets) {
        const items = offsets.map((offset) => ({ queue: QUEUE, partition, transactionId: `${partition}-${offset}`, payload: { offset } }));
        return this.post('push', { items });
    }

    async pop(partition, batch, parameters = {}) {
        const target = `pop/queue/${QUEUE}/partition/${partition}${query({ consumerGroup: 'g', batch, ...parameters })}`;
        this.batches[partition] = await this.call('GET', target);
        return this.batches[partition];
    }

    /** The fields by which an ack names a message of its partition's last batch. */
    leased(transactionId) {
        const { partitionId, leaseId } = this.batches[transactionId.split('-')[0]];
        return { transactionId, partitionId, leaseId, consumerGroup: 'g' };
    }

    ack(transactionId, status, more = {}) {
        return this.post('ack', { ...this.leased(transactionId), status, ...more });
    }

    /** The queue's own id of a partition. */
    partitionId(name) {
        return [...this.partitionNames].findLast(([, known]) => known === name)[0];
    }

    /** A report of the group's depth waits until the keeper has judged all earlier pushes. */
    judged() {
        return this.where && this.peek(`resources/queues/${QUEUE}/depth?group=g&limit=1`);
    }

    async learnPartitions() {
        const { partitions } = await this.peek(`resources/partitions?queue=${QUEUE}`);
        for (const { id, name } of partitions) this.partitionNames.set(id, name);
    }

    /** Does the keeper's periodic work now. A partition in which only a filtered group lags then rests. */
    async settle() {
        await restPartitions(this.instance, QUEUE);
        await measureCounts(this.instance);
        await until(async () => (await this.send('POST', 'stats/refresh', {})).body.system.systemUpdated, 'a measurement');
        await this.learnPartitions();
    }

    /** Runs a stage of the history, and lets two hours pass for its leases. `why` judges young ones by the pace of their acks. */
    async live(stage) {
        await stage(this);
        await ageActivity(this.instance, undefined, '2 hours');
        await this.settle();
    }
}

let isPatient = true;

/** Resolves to what findDifferences() gives in the end. Workers report polls and pops on their own timers, so a difference may pass.
 * After one that has lasted, no other is awaited. */
export async function lastingDifferences(twins, findDifferences) {
    let found = await findDifferences();
    if (found.length === 0 || !isPatient) return found;
    const agree = async () => {
        await Promise.all(twins.map((twin) => twin.settle()));
        found = await findDifferences();
        return found.length === 0;
    };
    isPatient = await until(agree, 'the twins agree').catch(() => false);
    return found;
}

/** Starts both brokers for the tests of a file. The plain twin is the first. */
export function useTwins() {
    const settings = { workers: 1, env: holding(FILTER_PATIENCE, SCRAPE) };
    return [new Twin(useQueen(settings)), new Twin(useQueen(settings), ALWAYS)];
}
