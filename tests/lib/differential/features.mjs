// The features that programs mix. Each may add queue options, fields of pushes, pops and acks, and steps of its own.
//
// Every duration is 0 or an odd number of half hours, and time passes in whole hours. So the real time of a run decides nothing.
import { QUEUE_MODE } from '../queen.mjs';

/**
 * @typedef {import('./author.mjs').Author} Author
 * @typedef {(a: Author) => Record<string, unknown>} Fields
 * @typedef {{share: number, options?: Fields, item?: Fields, pop?: Fields, ack?: Fields, steps?: Fields[]}} Feature
 *     share: of the programs that use it. author.mjs also asks for some features by name.
 */

/** @type {(a: Author) => number} */
const seconds = (a) => a.pick([1800, 1800, 5400]);
/** @type {(a: Author) => string} */
const pastTime = (a) => a.pick(['-1000h', '-1000h', '-0.5h', '-1.5h']);
/** The default of a second would make the real time matter. @type {Fields} */
const retryDelay = (a) => ({ retryDelay: a.pick([0, 1800000]), retryDelayMax: 5400000 });
/** @type {Fields} */
const seekTarget = (a) => a.pick([{ toEnd: true }, { timestamp: pastTime(a) }, { timestamp: pastTime(a) }]);
/** Names a group in a path, where the default group has a name too. @type {Fields} */
const cursor = (a) => ({ queue: a.queue(), consumerGroup: a.group() ?? QUEUE_MODE });
/** @type {Fields} */
const job = (a) => ({ ...a.message(), ...a.some({ consumerGroup: a.group() }) });
const BULK_TARGETS = [{}, { onlyFailedGroup: false }, { onlyFailedGroup: true, keepId: false }];
/** @type {Fields} */
const replayOptions = (a) => a.some({ onlyFailedGroup: true, keepId: true });
/** @type {Fields} */
const timer = (a) => {
    const id = a.newId();
    return { op: 'schedule', queue: a.queue(), timerKey: id, txn: id, delaySeconds: seconds(a), data: { id } };
};
/** @type {Fields} */
const kvOperation = (a) => ({
    ns: 'n',
    key: a.pick(['k', 'l']),
    ...a.pick([{ op: 'get' }, { op: 'delete' }, { op: 'incr', delta: 1, forever: true }, { op: a.pick(['put', 'putIfAbsent']), value: 1, ttlSeconds: seconds(a) }]),
});

/** @type {Record<string, Feature>} */
export const FEATURES = {
    groups: { share: 0.6 },
    noGroup: { share: 0.6 },
    partitions: { share: 0.6 },
    manyPartitions: { share: 0.35 },
    lateQueues: { share: 0.7 },
    popLists: { share: 0.2 },
    popPartitions: { share: 0.3 },
    labels: { share: 0.4, options: (a) => a.some({ namespace: a.pick(['shop', 'bank']), task: 'mail', priority: a.below(3) }, 0.2) },
    transactions: { share: 0.35 },
    failures: { share: 0.8, options: (a) => ({ retryLimit: a.below(3), ...a.some({ retryScope: 'message' }) }) },
    strayAcks: { share: 0.4, ack: (a) => a.some({ firstLease: true }, 0.1) },
    acksWithoutLease: { share: 0.4 },
    ackAndPop: { share: 0.2 },
    repeatedIds: { share: 0.3, options: (a) => a.some({ dedupWindowSeconds: a.pick([0, 5400]) }) },

    batchSizes: { share: 0.55, pop: (a) => a.some({ batch: a.pick([1, 1, 2, 3, 10]), partitions: a.pick([1, 2, 3, 10]) }, 0.6) },
    autopilot: { share: 0.45, pop: () => ({ autopilot: true }) },
    autoAck: { share: 0.15, pop: (a) => a.some({ autoAck: true }) },
    conflation: { share: 0.08, pop: (a) => a.some({ conflation: true }, 0.6) },
    starts: {
        share: 0.25,
        pop: (a) => a.pick([{}, { subscriptionMode: 'new' }, { subscriptionFrom: pastTime(a) }]),
        steps: [(a) => ({ do: 'setStart', consumerGroup: cursor(a).consumerGroup, subscriptionTimestamp: pastTime(a) })],
    },
    time: { share: 0.5, steps: [1, 1, 2, 26].map((hours) => () => ({ do: 'pass', hours })) },
    leases: {
        share: 0.3,
        options: (a) => a.some({ leaseTime: seconds(a), maxDeliveries: 1 + a.below(2) }, 0.6),
        pop: (a) => a.some({ leaseSeconds: seconds(a) }),
        steps: [
            (a) => ({ do: 'extend', message: a.delivered(), seconds: seconds(a) }),
            (a) => ({ do: 'endLease', ...cursor(a), partition: a.partition() ?? 'Default' }),
            () => ({ do: 'pass', hours: 1 }),
        ],
    },
    retryPauses: {
        share: 0.3,
        options: (a) => ({ ...retryDelay(a), ...a.some({ retryMode: a.pick(['later', 'inOrder']), retryBackoff: 3 }, 0.5) }),
        pop: (a) => (a.chance(0.2) ? { batchRetries: true, batch: 10, partitions: 10 } : {}),
        ack: (a) => a.some({ delaySeconds: a.pick([0, 1800]), unstarted: true }, 0.15),
    },
    jobs: {
        share: 0.45,
        options: (a) => (a.chance(0.8) ? { profile: 'jobs', ...retryDelay(a), ...a.some({ jobHistory: false }, 0.2) } : {}),
        ack: (a) => a.some({ result: 7 }),
        steps: [
            (a) => ({ do: 'showJob', ...job(a) }),
            (a) => ({ do: 'showJob', ...job(a) }),
            (a) => ({ do: 'listJobs', queue: a.queue(), ...a.some({ consumerGroup: a.group() }) }),
            (a) => ({ do: 'cancelJob', ...job(a), ...a.some({ running: true }) }),
            (a) => ({ do: 'runJob', ...job(a) }),
            (a) => ({ do: 'moveJob', ...job(a), delaySeconds: a.pick([0, 1800]) }),
            (a) => ({
                do: 'changeJobs',
                queue: a.queue(),
                ...a.pick([{ action: 'cancel', state: a.pick(['scheduled', 'held', 'ready', 'retrying']) }, { action: 'run', state: a.pick(['scheduled', 'held', 'retrying', 'dead']) }]),
            }),
        ],
    },
    flows: { share: 0.25, steps: [(a) => ({ do: 'showFlow', key: a.pick(['f', 'f', 'e']) })] },
    uniqueKeys: { share: 0.2, item: (a) => a.some({ uniqueKey: a.pick(['u', 'v']) }, 0.5) },
    delays: {
        share: 0.25,
        options: (a) => a.some({ delayedProcessing: 1800, windowBuffer: 1800, postponeByPush: false }, 0.15),
        item: (a) => a.some({ delaySeconds: seconds(a) }),
        steps: [
            (a) => ({ do: 'setTimers', operations: [timer(a)] }),
            (a) => ({ do: a.pick(['showTimer', 'cancelTimer']), ...a.message() }),
            () => ({ do: 'pass', hours: 1 }),
        ],
    },
    spread: { share: 0.08, options: (a) => a.some({ spread: 3, leaseScope: 'message' }, 0.5) },
    maxSize: { share: 0.25, options: (a) => ({ maxSize: a.pick([4, 4, 8]) }) },
    limits: { share: 0.2, options: (a) => a.some({ maxConcurrency: 1 + a.below(2), rateLimit: { messages: 2 + a.below(4), perSeconds: 1800 } }, 0.6) },
    pauses: {
        share: 0.12,
        options: (a) => ({ paused: a.chance(0.2) }),
        steps: ['pause', 'resume'].map((kind) => (a) => ({ do: kind, ...cursor(a) })),
    },
    retention: {
        share: 0.2,
        options: (a) => ({ retentionEnabled: true, [a.pick(['completedRetentionSeconds', 'retentionSeconds', 'maxWaitTimeSeconds'])]: seconds(a) }),
        steps: [() => ({ do: 'pass', hours: 1 })],
    },
    deadLetters: {
        share: 0.35,
        options: (a) => (a.chance(0.15) ? { deadLetterQueue: false, dlqAfterMaxRetries: false } : {}),
        steps: [
            (a) => ({ do: a.pick(['listDead', 'listDead', 'purgeDead']), queue: a.queue() }),
            (a) => ({ do: 'replayDead', queue: a.queue(), ...a.pick(BULK_TARGETS) }),
            (a) => ({ do: 'replayMessage', message: a.delivered(), ...replayOptions(a) }),
            (a) => ({ do: 'setAside', message: a.message(), consumerGroup: a.group(), ...a.some({ endLease: true }) }),
            (a) => ({ do: 'deleteDead', message: a.delivered() }),
        ],
    },
    seeks: {
        share: 0.3,
        steps: [
            (a) => ({ do: 'seek', ...cursor(a), ...seekTarget(a) }),
            (a) => ({ do: 'seekPartition', ...cursor(a), partition: a.partition() ?? 'Default', ...seekTarget(a) }),
            (a) => ({ do: 'transaction', positions: [{ ...cursor(a), partition: a.partition(), offset: a.below(3) }] }),
        ],
    },
    deletes: {
        share: 0.2,
        steps: [
            (a) => ({ do: a.pick(['clear', 'deleteQueue']), queue: a.queue() }),
            (a) => ({ do: 'removeGroup', ...cursor(a) }),
            (a) => ({ do: 'deleteGroup', consumerGroup: cursor(a).consumerGroup }),
        ],
    },
    reading: {
        share: 0.3,
        steps: [
            (a) => ({ do: 'fetch', entries: [{ queue: a.queue(), partition: a.partition() ?? 'Default', offset: a.below(3) }] }),
            (a) => ({ do: a.pick(['depth', 'showQueue', 'listMessages']), queue: a.queue() }),
            (a) => ({ do: 'depth', queue: a.queue(), group: a.group() }),
            (a) => ({ do: 'showMessage', message: a.message() }),
        ],
    },
    keys: {
        share: 0.1,
        steps: [
            (a) => ({ do: 'kv', operations: [kvOperation(a)] }),
            (a) => ({ do: 'transaction', items: [a.item()], kv: [kvOperation(a)], ...a.some({ timers: [timer(a)] }) }),
        ],
    },
    offsets: {
        share: 0.15,
        options: (a) => a.some({ retentionKeepLast: 1 }),
        item: (a) => a.some({ expectedOffset: a.below(3) }, 0.15),
        steps: [
            (a) => ({ do: 'seekPartition', ...cursor(a), partition: a.partition() ?? 'Default', offset: a.below(3) }),
            (a) => ({ do: 'erase', queue: a.queue(), partition: a.partition() ?? 'Default' }),
        ],
    },
};
