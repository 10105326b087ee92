// Turns the steps of a program into requests to one broker, and remembers the ids that this broker has given.
import { query } from '../queen.mjs';

/**
 * A step is JSON. It names a message by `queue` and `id`, so that it means the same to both brokers.
 * @typedef {{do: string} & Record<string, any>} Step
 * @typedef {import('./side.mjs').Answer} Answer
 * @typedef {{queue: string, id: string, consumerGroup?: string, partition: string, transactionId: string, partitionId: string, leaseId?: string}} Delivery
 */

const GROUP = '/consumer-groups/:consumerGroup/queues/:queue';
const MESSAGE = '/messages/:partitionId/:transactionId';

/** The steps that are one plain request. Their fields fill the path, and the rest is the body or the query. */
const ROUTES = {
    configure: 'POST /configure',
    showQueue: 'GET /resources/queues/:queue',
    depth: 'GET /resources/queues/:queue/depth',
    clear: 'DELETE /queues/:queue/clear',
    erase: 'POST /queues/:queue/erase',
    deleteQueue: 'DELETE /resources/queues/:queue',
    extend: 'POST /lease/:leaseId/extend',
    seek: `POST ${GROUP}/seek`,
    seekPartition: `POST ${GROUP}/partitions/:partition/seek`,
    endLease: `POST ${GROUP}/partitions/:partition/end-lease`,
    pause: `POST ${GROUP}/pause`,
    resume: `POST ${GROUP}/resume`,
    removeGroup: `DELETE ${GROUP}`,
    deleteGroup: 'DELETE /consumer-groups/:consumerGroup',
    setStart: 'POST /consumer-groups/:consumerGroup/subscription',
    listMessages: 'GET /messages',
    showMessage: `GET ${MESSAGE}`,
    fetch: 'POST /fetch',
    listDead: 'GET /dlq',
    purgeDead: 'DELETE /dlq',
    replayDead: 'POST /dlq/replay',
    replayMessage: `POST ${MESSAGE}/retry`,
    setAside: `POST ${MESSAGE}/dlq`,
    deleteDead: `DELETE ${MESSAGE}`,
    listJobs: 'GET /jobs/:queue',
    changeJobs: 'POST /jobs/:queue',
    showJob: 'GET /jobs/:queue/:id',
    cancelJob: 'POST /jobs/:queue/:id/cancel',
    runJob: 'POST /jobs/:queue/:id/run',
    moveJob: 'POST /jobs/:queue/:id/move',
    showFlow: 'GET /flows/:key',
    setTimers: 'POST /timers',
    showTimer: 'GET /timers/:queue/:id',
    cancelTimer: 'DELETE /timers/:queue/:id',
    kv: 'POST /kv',
};

const UNKNOWN_ID = '00000000-0000-4000-8000-000000000000';
const HOUR_MS = 3600000;

/** Replaces each text such as "-1.5h" with that time from now. @type {(step: Step) => Step} */
const withTimes = (step) => JSON.parse(JSON.stringify(step), (key, value) => (
    typeof value === 'string' && /^[+-][\d.]+h$/.test(value) ? new Date(Date.now() + parseFloat(value) * HOUR_MS).toISOString() : value));

/** The payload names the message, because a replay gets a new transactionId. @type {(item: Record<string, any>) => object} */
const pushItem = ({ id, ...item }) => ({ ...item, transactionId: id, payload: { id } });

/** @type {(step: Step) => boolean} */
const isReading = (step) => step.do === 'fetch' || Boolean(ROUTES[step.do]?.startsWith('GET'));

/** The answer of a pop, also if an ack has made it. @type {(step: Step, answer: Answer) => any} */
const batchOf = (step, { body }) => ({ pop: body, ack: body?.next })[step.do];

/** The partitions of one call are written in no fixed order, so only the order within each counts. @param {Answer} listing */
function byPartition(listing) {
    listing.body?.messages?.sort((a, b) => a.partition.localeCompare(b.partition));
    return listing;
}

export class Client {
    /** @type {Delivery[]} oldest first */
    deliveries = [];
    /** @type {Delivery[]} those of the last step */
    received = [];

    /** @param {import('./side.mjs').Side} side @param {string} tenant */
    constructor(side, tenant) {
        this.side = side;
        this.tenant = tenant;
    }

    /** Resolves when all that follows from the step has happened. @param {Step} step @returns {Promise<Answer>} */
    async perform(step) {
        const answer = await this.#send(withTimes(step));
        const batch = batchOf(step, answer);
        this.received = (batch?.messages ?? []).map(({ data, queue, partition, transactionId, partitionId, leaseId }) => (
            { queue: queue ?? batch.queue, id: data?.id, consumerGroup: step.consumerGroup, partition, transactionId, partitionId, leaseId }));
        this.deliveries.push(...this.received);
        if (!isReading(step) && answer.status !== 204) await this.side.fireTimers();
        return answer;
    }

    /** Completes a batch by its own ids, which also tell two copies of a message apart. @param {Delivery[]} batch */
    async complete(batch) {
        const acknowledgments = batch.map(({ transactionId, partitionId, leaseId }) => ({ transactionId, partitionId, leaseId }));
        await this.#request('POST', '/ack/batch', { consumerGroup: batch[0].consumerGroup, acknowledgments });
        await this.side.fireTimers();
    }

    /** @param {Step} step @returns {Promise<Answer>} */
    async #send({ do: kind, ...fields }) {
        switch (kind) {
        case 'pass':
            await this.side.pass(fields.hours ?? 1);
            return { status: 0, body: null, warnings: '' };
        case 'push':
            return this.#request('POST', '/push', { items: fields.items?.map(pushItem) });
        case 'pop':
            return this.#pop(fields);
        case 'ack':
            return this.#ack(fields);
        case 'transaction':
            return this.#transaction(fields);
        case 'listMessages':
        case 'listDead':
            return byPartition(await this.#route(ROUTES[kind], fields));
        default:
            return this.#route(ROUTES[kind], fields);
        }
    }

    /** @param {string} method @param {string} path @param {unknown} [body] */
    #request(method, path, body) {
        return this.side.request(this.tenant, method, path, body);
    }

    /** @param {string} route @param {Record<string, any>} fields */
    async #route(route, { message, ...fields }) {
        const [method, pattern] = route.split(' ');
        const values = { ...message && await this.#find(message, message.consumerGroup), ...fields };
        const path = pattern.replace(/:(\w+)/g, (match, name) => {
            delete fields[name];
            return encodeURIComponent(values[name]);
        });
        return method === 'POST' ? this.#request(method, path, fields) : this.#request(method, path + query(fields));
    }

    /** @param {Record<string, any>} fields */
    #pop({ queue, partition, queues, ...parameters }) {
        if (queues) return this.#request('POST', `/pop/queues${query(parameters)}`, { queues });
        const target = queue ? `/queue/${queue}${partition ? `/partition/${partition}` : ''}` : '';
        return this.#request('GET', `/pop${target}${query(parameters)}`);
    }

    /** @param {Record<string, any>} fields */
    async #ack({ consumerGroup, acks, next, asBatch }) {
        const acknowledgments = await this.#ackItems(acks, consumerGroup);
        if (acknowledgments.length === 1 && !asBatch && !next) return this.#request('POST', '/ack', { ...acknowledgments[0], consumerGroup });
        const queues = next?.map((entry) => ({ ...entry, consumerGroup }));
        const answer = await this.#request('POST', '/ack/batch', { consumerGroup, acknowledgments, next: queues && { queues } });
        // A host may always answer null, and a client then pops.
        if (answer.body?.next === null) answer.body.next = (await this.#pop({ queues })).body;
        return answer;
    }

    /** @param {Record<string, any>} fields */
    async #transaction({ consumerGroup, acks, items = [], requireLeases, ...rest }) {
        const acknowledgments = await this.#ackItems(acks, consumerGroup);
        const operations = [
            ...acknowledgments.map((ack) => ({ type: 'ack', ...ack, consumerGroup })),
            ...items.map((item) => ({ type: 'push', ...pushItem(item) })),
        ];
        const held = await Promise.all((requireLeases && acks || []).map((ack) => this.#find(ack, consumerGroup)));
        const requiredLeases = [...new Set(held.flatMap(({ leaseId }) => leaseId || []))];
        return this.#request('POST', '/transaction', { operations, requiredLeases, ...rest });
    }

    /** @param {Record<string, any>[] | undefined} acks @param {string | undefined} consumerGroup */
    async #ackItems(acks = [], consumerGroup) {
        const items = [];
        for (const { queue, id, firstLease, withoutLease, ...rest } of acks) {
            const { transactionId, partitionId, leaseId } = await this.#find({ queue, id, firstLease }, consumerGroup);
            items.push({ transactionId, partitionId, leaseId: withoutLease ? undefined : leaseId || undefined, ...rest });
        }
        return items;
    }

    /**
     * The ids of a message's last delivery to the group, or of its first. One that the group has not received is looked up.
     * @param {{queue: string, id: string, firstLease?: boolean}} message @param {string | undefined} consumerGroup
     * @returns {Promise<{transactionId: string, partitionId: string, leaseId?: string}>}
     */
    async #find({ queue, id, firstLease }, consumerGroup) {
        const delivery = this.deliveries.filter((d) => d.queue === queue && d.id === id && d.consumerGroup === consumerGroup).at(firstLease ? 0 : -1);
        if (delivery) return delivery;
        const { body } = await this.#request('GET', `/messages${query({ queue, limit: 1000 })}`);
        return { transactionId: id, partitionId: body.messages?.find((m) => m.transactionId === id)?.partitionId ?? UNKNOWN_ID };
    }
}
