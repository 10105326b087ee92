// The requests that only read, and the routes that the twins need not compare.
import { GROUP_PATH, QUEUE } from './twin.mjs';

const EVER = 'from=2000-01-01T00:00:00Z';
const STATUSES = ['', 'pending', 'processing', 'retrying', 'completed', 'cancelled', 'skipped', 'dead_letter'];
const OF_QUEUE = `resources/queues/${QUEUE}`;

/** name: the same for both twins. part: what is compared of an answer that also describes the host. */
const get = (target, part) => ({ name: target, method: 'GET', target: () => target, part });
const post = (target, body) => ({ name: target, method: 'POST', target: () => target, body });

const pick = (...keys) => (object) => Object.fromEntries(keys.map((key) => [key, object[key]]));

/** The twins' points may fall into different minutes. */
const sums = (points, ...keys) => keys.map((key) => points.reduce((sum, point) => sum + point[key], 0));

/** The rates of the latest minute depend on where the minutes begin. */
const queueSamples = (text) => Object.fromEntries(text.split('\n')
    .filter((line) => /^queen_(queue|group|dlq|reader|cluster_pending)/.test(line) && !line.includes('_per_minute'))
    .map((line) => line.replace(',filtered="true"', '').split(' '))
    .map(([series, value]) => [series, Number(value)]));

function statusOfQueues({ queues, messages, leases, deadLetterQueue }) {
    return { queues, messages: pick('total', 'pending', 'processing', 'completed', 'deadLetter')(messages), leases, deadLetterQueue };
}

/** A file names a filtered group for its condition and its start. A plain one is there only for its options. */
function withoutFilters(file) {
    for (const queue of Object.values(file.queues)) {
        const groups = Object.entries(queue.groups ?? {}).map(([name, { where, start, ...rest }]) => [name, rest]);
        queue.groups = Object.fromEntries(groups.filter(([, group]) => JSON.stringify(group) !== '{"options":{}}'));
    }
    return file;
}

/** A message by the queue's id of its partition. */
const ofMessage = (route, id) => ({
    name: `${route} of ${id}`, method: 'GET', target: (twin) => `${route}/${twin.partitionId(id.split('-')[0])}/${id}`,
});

export const REPORTS = [
    ...['resources/queues?count=true', 'resources/queues?sort=pending', OF_QUEUE, `${OF_QUEUE}/depth`, `${OF_QUEUE}/depth?group=g`,
        `${OF_QUEUE}/leases`, `${OF_QUEUE}/why?limit=100`, `${OF_QUEUE}/why?consumerGroup=g&byCause=true`,
        'resources/partitions?count=true', `resources/partitions?queue=${QUEUE}&sort=pending&limit=3`,
        'resources/activity', `resources/activity?queue=${QUEUE}`, 'resources/attention', 'resources/namespaces', 'resources/tasks',
        'resources/jobs', 'resources/timers', 'schedules', 'workers', 'status/queues', `status/queues/${QUEUE}`,
        'consumer-groups?count=true', `consumer-groups?queue=${QUEUE}&consumerGroup=g`, 'consumer-groups/lagging?minLagSeconds=3600',
        'consumer-groups/g', GROUP_PATH, `${GROUP_PATH}?sort=name&limit=2&offset=3`, `${GROUP_PATH}?partition=empty`,
        'dlq?count=true', `dlq?queue=${QUEUE}&consumerGroup=g&partition=dead`, 'dlq/reasons',
        ...STATUSES.map((status) => `messages?queue=${QUEUE}&status=${status}&${EVER}`),
        `messages?queue=${QUEUE}&partition=leased&toOffset=11`, `messages/search?queue=${QUEUE}&text=offset&${EVER}`,
        'traces/names', 'traces/by-name/flow', 'analytics/retention',
    ].map((target) => get(target)),
    get('resources/overview', ({ throughput, ...rest }) => rest), // SERIES has the throughput
    get('export', withoutFilters),
    get('status', statusOfQueues),
    get('/metrics/prometheus', queueSamples),
    post('partitions/changed', { entries: [{ queue: QUEUE }] }),
    post('fetch/offsets', { entries: [{ queue: QUEUE, partition: 'leased', timestamp: 0 }] }),
];

/** They need messages that a later stage deletes. */
export const MESSAGES = [
    ...['leased-10', 'leased-11', 'failing-11', 'dead-10', 'retrying-10', 'retrying-11', 'waiting-14'].map((id) => ofMessage('messages', id)),
    ofMessage('traces', 'leased-11'),
    post('fetch', { entries: [{ queue: QUEUE, partition: 'leased', offset: 10 }] }),
];

/** A deletion lowers the totals from which these come, so afterwards they depend on when the keeper has measured. */
export const SERIES = [
    get('resources/overview', pick('throughput')),
    get('status', ({ throughput }) => sums(throughput, 'ingested', 'processed')),
    get('status/analytics', ({ dataPoints }) => sums(dataPoints, 'messages')),
    get('analytics/queue-lag', (points) => sums(points, 'popCount')),
    get('analytics/queue-ops', ({ series, queues }) => [queues, sums(series, 'pushMessages', 'popMessages', 'ackFailed')]),
    get('analytics/queue-parked-replicas', ({ series }) => [...new Set(series.map(({ queueName }) => queueName))]),
    get('analytics/worker-metrics', ({ queues, summary }) => [queues.map(pick('queueName', 'popCount')), summary.pendingMessages]),
    get(`${GROUP_PATH}/lag`, ({ points }) => points.at(-1)),
    { ...post('stats/refresh', {}), part: pick('queuesUpdated', 'segPartitions', 'namespaces', 'tasks') },
    { ...post('feed', { from: 'earliest' }), part: ({ entries }) => entries.map(({ transactionId }) => transactionId).sort() },
];

/** The other routes, by the reason why no group of a stored queue can show in them. */
export const WITHOUT_GROUP = {
    'An ephemeral queue has no filtered groups.': /\/ephemeral\//,
    'Keys and locks belong to no queue.': /\/(kv|locks)\b/,
    'It needs a job queue, which has no filtered groups.': /v1\/(jobs|flows)\/|\/definitions\b/,
    'A timer or a schedule has no group until it fires, which the history has.': /^POST api\/v1\/timers|\/schedules\/:$|\/schedules\/:\/\*\/(pause|resume)$/,
    'It is about a token or a subject.': /\/(tokens|whoami|blocks)$/,
    'It describes the options, and no queue.': /\/queue-options$/,
    'It is about the hosts or the database.': /^GET (health|status|metrics)$|\/system\/|\/(status\/buffers|system-metrics|postgres-stats)$/,
};
