// The model of a tenant's queues, for pops that choose among them.
import { HOUR } from '../options.mjs';
import { Cursor } from '../cursor.mjs';
import { Log } from '../log.mjs';
import { QueueModel } from '../queue.mjs';
import { GROUPS } from '../tenant.mjs';

/** @typedef {{queue: ListedQueue, group: string, batch: number, partitions: number}} Entry */

const COMMON_OPTIONS = { leaseTime: HOUR, maxDeliveries: 0, retryDelay: 0, dedupWindowSeconds: HOUR };

/** The options of each kind of queue. The ready board does not list a queue with minPopWaitTime, which must hold no pop of several queues. */
export const KINDS = { ordered: {}, jobs: { profile: 'jobs' }, searched: { minPopWaitTime: 50000 } };

/** A job is modelled as a partition with one message. The walks of ../jobs/ check the order of jobs. */
export class ListedQueue extends QueueModel {
    isLabelled = true; // with the tenant's namespace
    changedAt = [-Infinity, -Infinity]; // through each host, by performance.now()

    /**
     * @param {string} name
     * @param {keyof KINDS} kind
     */
    constructor(name, kind) {
        super(kind === 'jobs' ? [] : ['p0', 'p1'], GROUPS, { ...COMMON_OPTIONS, ...KINDS[kind] });
        Object.assign(this, { name, kind });
    }

    /** @param {string} id */
    addJob(id) {
        const log = new Log(this, id);
        this.logs.push(log);
        this.cursors.push(...this.flows.map((flow) => new Cursor(this, flow, log)));
        return log;
    }
}

export class QueuesModel {
    seen = []; // names of the cases that occurred, for coverage.mjs
    logOf = new Map(); // by message id

    /** @param {ListedQueue[]} queues */
    constructor(queues) {
        this.queues = queues;
    }

    get options() {
        return Object.fromEntries(this.queues.map(({ name, options }) => [name, options]));
    }

    /** @param {string} name */
    saw(name) {
        this.seen.push(name);
    }
}

/** @type {(entry: Entry) => import('../flow.mjs').Flow} */
export const flowOf = ({ queue, group }) => queue.flows.find((flow) => flow.group === group);

/** @type {(entry: Entry) => Cursor[]} */
export const cursorsOf = ({ queue, group }) => queue.cursorsOf(group);

/** @type {(entry: Entry) => boolean} */
export const hasWork = (entry) => !flowOf(entry).hold && cursorsOf(entry).some(({ state }) => state === 'ready');
