// One case for every route, and the checks that a case keeps callers apart.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';

const V1 = '/api/v1';
export const item = (w, transactionId) => ({ queue: w.queue, partition: w.mark, transactionId, payload: w.mark });
export const timer = (w, timerKey, delayMs = 3600000) =>
    ({ op: 'schedule', queue: w.queue, timerKey, delayMs, txn: w.mark, payload: Buffer.from(`"${w.mark}"`).toString('base64') });
export const put = (w, ns = 'ns') => ({ op: 'put', ns, key: 'k', value: w.mark, forever: true });
export const ack = (w, more) => ({ transactionId: 'held', partitionId: w.partitionId, leaseId: w.leaseId, consumerGroup: 'g', ...more });
const trace = (w) => ({ transactionId: 'held', partitionId: w.partitionId, data: w.mark, traceNames: ['flow', w.mark] });
const query = (w) => ({ name: w.queue, source_queue: w.queue, config_hash: w.mark });
const state = (w) => ({ query_id: w.queryId, partition_id: w.partitionId });
const cycle = (w) => ({ ...state(w), consumer_group: 'g', state_ops: [{ type: 'upsert', key: 'k', value: w.mark }] });
const ephemeral = (w) => ({ queue: w.queue, partition: w.mark, messages: [{ payload: w.mark }] });
const acquire = (w) => [{ op: 'acquire', name: 'lock', owner: w.mark, ttlSeconds: 900 }];
const schedule = (w) => ({ everySeconds: 86400, payload: w.mark });
const heartbeat = (w) => ({ kind: 'test', host: w.mark, queues: [{ queue: w.queue, consumerGroup: 'g' }], leases: [w.leaseId] });
const NEW_GROUP = 'consumerGroup=new&subscriptionMode=all';

/* Sends requests with these headers. ok() also requires success and parses the body. */
export function caller(queen, headers) {
    const send = (method, target, body) => queen.request(method, target, { headers, body: body && JSON.stringify(body) });
    const ok = async (...request) => {
        const answer = await send(...request);
        assert.ok([200, 201].includes(answer.status), `${request[1]}: ${answer.status} ${answer.text}`);
        return answer.json;
    };
    return { send, ok };
}

/* Gives a caller one of everything. Names are the same for all callers; `mark` tells their data apart. */
export async function populate(who, { queue = 'shop.orders', kv = true } = {}) {
    const w = { ...who, queue, mark: `mark${randomUUID().slice(0, 8)}` };
    const pop = async () => {
        const [message] = (await w.ok('GET', `${V1}/pop/queue/${queue}?consumerGroup=g&subscriptionMode=all&batch=1&leaseSeconds=900`)).messages;
        Object.assign(w, { partitionId: message.partitionId, leaseId: message.leaseId });
    };
    await w.ok('POST', `${V1}/push`, { items: ['dead', 'held', 'next'].map((id) => item(w, id)) });
    await pop();
    await w.ok('POST', `${V1}/ack`, ack(w, { transactionId: 'dead', status: 'dlq' }));
    await pop();
    w.letterId = (await w.ok('GET', `${V1}/dlq?queue=${queue}`)).messages[0].id;
    w.queryId = (await w.ok('POST', '/streams/v1/queries', query(w))).query_id;
    await Promise.all([
        w.ok('POST', `${V1}/configure`, { queue, options: { leaseScope: 'message' } }),
        w.ok('POST', '/streams/v1/cycle', cycle(w)),
        w.ok('POST', `${V1}/traces`, trace(w)),
        w.ok('POST', `${V1}/timers`, { operations: [timer(w, 't')] }),
        w.ok('PUT', `${V1}/schedules/${queue}/s`, schedule(w)),
        w.ok('POST', `${V1}/ephemeral/push`, ephemeral(w)),
        w.ok('POST', `${V1}/workers/w`, heartbeat(w)),
        kv && w.ok('POST', `${V1}/locks`, acquire(w)),
        kv && w.ok('POST', `${V1}/kv`, [put(w), put(w, w.mark)]),
    ]);
    return w;
}

/* What a populated caller sees of its data, without the figures that change by themselves. */
export async function snapshot(w) {
    const pages = [`messages/${w.partitionId}/held`, `resources/queues/${w.queue}/depth`, `dlq?queue=${w.queue}`,
        `traces/${w.partitionId}/held`, `timers/${w.queue}`, `schedules/${w.queue}`, 'kv/ns/k', `ephemeral/queues/${w.queue}/depth`];
    const paused = w.ok('GET', `${V1}/consumer-groups?queue=${w.queue}`).then((groups) => groups.map((group) => group.paused));
    return Promise.all([...pages.map((page) => w.ok('GET', `${V1}/${page}`)), paused, w.ok('POST', '/streams/v1/state/get', state(w))]);
}

/* Keys are rows of the route table. A value lists requests: [target, expected, body]. `expected` is
 * text that the answer contains, or a function of its JSON that returns true. */
export const byQueue = {
    'POST api/v1/push': (w) => [[`${V1}/push`, `"${w.queue}"`, { items: [item(w, 'more')] }]],
    'GET api/v1/pop/queue/:/partition/:': (w) => [[`${V1}/pop/queue/${w.queue}/partition/${w.mark}?${NEW_GROUP}`, w.mark]],
    'GET api/v1/pop/queue/:': (w) => [[`${V1}/pop/queue/${w.queue}?${NEW_GROUP}&batch=50&partitions=50`, w.mark]],
    'POST api/v1/pop/queues': (w) => [[`${V1}/pop/queues?${NEW_GROUP}&batch=50&partitions=50`, w.mark, { queues: [{ queue: w.queue }] }]],
    'GET api/v1/pop': (w) => [[`${V1}/pop?task=orders&${NEW_GROUP}&batch=50&partitions=50`, w.mark]],
    'POST api/v1/ack': (w) => [[`${V1}/ack`, ([r]) => r.leaseReleased, ack(w)]],
    'POST api/v1/ack/batch': (w) => [
        [`${V1}/ack/batch`, ([r]) => r.dlq, { consumerGroup: 'g', acknowledgments: [ack(w, { status: 'dlq' })] }],
        [`${V1}/ack/batch`, ([r]) => r.success, { consumerGroup: 'g', acknowledgments: [ack(w, { leaseId: null })] }]],
    'POST api/v1/lease/:/extend': (w) => [[`${V1}/lease/${w.leaseId}/extend`, (r) => r.renewed === 1, { seconds: 5000 }]],
    'POST api/v1/transaction': (w) => [
        [`${V1}/transaction`, (r) => r.success, { operations: [{ type: 'ack', ...ack(w) }] }],
        [`${V1}/transaction`, (r) => r.success, { operations: [{ type: 'push', items: [item(w, 'more')] }] }],
        [`${V1}/transaction`, 'duplicate', { operations: [{ type: 'push', items: [item(w, 'next')] }] }],
        [`${V1}/transaction`, 'rescheduled', { operations: [], timers: [timer(w, 't')] }]],
    'POST api/v1/configure': (w) => [[`${V1}/configure`, (r) => r.task === 'orders', { queue: w.queue, options: { retryLimit: 9 } }]],
    'GET api/v1/export': (w) => [[`${V1}/export`, w.mark], [`${V1}/export?queue=${w.queue}`, w.mark]],
    'POST api/v1/definitions': (w) => [[`${V1}/definitions`, w.mark, { queues: { [w.queue]: { schedules: { t: schedule(w) } } } }]],
    'POST api/v1/workers/:/definitions': (w) => [[`${V1}/workers/w/definitions`, w.mark, { queues: { [w.queue]: { schedules: { u: schedule(w) } } } }]],
    'POST api/v1/definitions/create': (w) => [[`${V1}/definitions/create`, '"changes":[]', { queues: { [w.queue]: {} } }]],
    'POST api/v1/apply': (w) => [[`${V1}/apply`, w.mark, { queues: { [w.queue]: { options: { retryLimit: 9 }, schedules: { t: schedule(w) } } } }]],
    'DELETE api/v1/resources/queues/:': (w) => [[`${V1}/resources/queues/${w.queue}`, (r) => r.deleted]],
    'GET api/v1/dlq': (w) => [[`${V1}/dlq`, w.letterId], [`${V1}/dlq?queue=${w.queue}`, w.letterId]],
    'DELETE api/v1/dlq': (w) => [[`${V1}/dlq?queue=${w.queue}`, (r) => r.deleted === 1]],
    'GET api/v1/dlq/reasons': () => [[`${V1}/dlq/reasons`, (r) => r.deadLetters === 1]],
    'POST api/v1/dlq/replay': (w) => [[`${V1}/dlq/replay`, (r) => r.replayed === 1, { queue: w.queue }]],
    'GET api/v1/resources/queues/:/why': (w) => [[`${V1}/resources/queues/${w.queue}/why`, w.mark]],
    'POST api/v1/dlq/:/replay': (w) => [[`${V1}/dlq/${w.letterId}/replay`, (r) => r.replayedAs.offset === 3, { queue: w.queue }]],
    'GET api/v1/resources/queues': () => [[`${V1}/resources/queues?count=true`, (r) => r.queues.length === 1 && r.total === 1]],
    'GET api/v1/resources/queues/:': (w) => [[`${V1}/resources/queues/${w.queue}`, w.mark]],
    'GET api/v1/resources/queues/:/depth': (w) => [[`${V1}/resources/queues/${w.queue}/depth`, w.mark]],
    'DELETE api/v1/queues/:/clear': (w) => [[`${V1}/queues/${w.queue}/clear`, (r) => r.cleared === 3]],
    'POST api/v1/queues/:/erase': (w) => [[`${V1}/queues/${w.queue}/erase`, (r) => r.counts.messages === 3 && r.counts.traces === 1, { partition: w.mark }]],
    'POST api/v1/queues/:/truncate': (w) => [[`${V1}/queues/${w.queue}/truncate`, 'not_ordered', { partition: w.mark, beforeOffset: 1 }]],
    'POST api/v1/tokens': () => [[`${V1}/tokens`, 'token', { sub: 'd1' }]],
    'GET api/v1/whoami': () => [[`${V1}/whoami`, (r) => r.confined || r.tenant !== null]],
    'GET api/v1/resources/activity': (w) => ['', `&queue=${w.queue}`]
        .map((query) => [`${V1}/resources/activity?minutes=5${query}`, (r) => r.queues === 1 && r.pushed === 3 && r.pending === 2]),
    'GET api/v1/workers': (w) => ['', `?queue=${w.queue}`].map((filter) => [`${V1}/workers${filter}`, (r) => r.total === 1 && r.workers[0].host === w.mark]),
    'POST api/v1/workers/:': (w) => [[`${V1}/workers/w`, (r) => r.success, heartbeat(w)]],
    'GET api/v1/resources/jobs': (w) => ['', `?queue=${w.queue}`].map((filter) => [`${V1}/resources/jobs${filter}`,
        (r) => r.queues.every(({ queue }) => queue === w.queue) && r.errors.length === 1 && r.errors[0].dead === 1]),
    'GET api/v1/resources/attention': (w) => [[`${V1}/resources/attention`, (r) => r.total === 1 && r.findings[0].queue === w.queue]],
    'GET api/v1/resources/timers': (w) => ['', `?queue=${w.queue}`, `?queue=${w.queue}&afterQueue=${w.queue}&afterKey=a`]
        .map((query) => [`${V1}/resources/timers${query}`, (r) => r.timers.length === 1 && r.timers[0].queue === w.queue]),
    'GET api/v1/resources/queues/:/leases': (w) => [[`${V1}/resources/queues/${w.queue}/leases`, w.mark]],
    'GET api/v1/resources/queue-options': () => [[`${V1}/resources/queue-options`, '"leaseTime"']],
    'GET api/v1/resources/overview': () => [[`${V1}/resources/overview`, (r) => r.queues === 1 && r.messages.total === 3 && r.lag.offset.max === 2]],
    'GET api/v1/resources/namespaces': () => [[`${V1}/resources/namespaces`, (r) => r.namespaces.length === 1 && r.namespaces[0].queues === 1]],
    'GET api/v1/resources/tasks': () => [[`${V1}/resources/tasks`, (r) => r.tasks[0].queues === 1]],
    'GET api/v1/resources/partitions': (w) => [[`${V1}/resources/partitions`, w.mark], [`${V1}/resources/partitions?queue=${w.queue}`, w.mark]],
    'GET api/v1/consumer-groups': () => [[`${V1}/consumer-groups`, (r) => r.length === 1]],
    'GET api/v1/consumer-groups/lagging': (w) => [[`${V1}/consumer-groups/lagging?minLagSeconds=0`, w.mark]],
    'GET api/v1/consumer-groups/:': (w) => [[`${V1}/consumer-groups/g`, w.mark]],
    'GET api/v1/consumer-groups/:/queues/:': (w) => [[`${V1}/consumer-groups/g/queues/${w.queue}`, w.mark]],
    'GET api/v1/consumer-groups/:/queues/:/lag': (w) => [[`${V1}/consumer-groups/g/queues/${w.queue}/lag`, (r) => r.queueName === w.queue]],
    'DELETE api/v1/consumer-groups/:': () => [[`${V1}/consumer-groups/g`, (r) => r.deletedPartitions === 1]],
    'DELETE api/v1/consumer-groups/:/queues/:': (w) => [[`${V1}/consumer-groups/g/queues/${w.queue}`, (r) => r.deletedPartitions === 1]],
    'POST api/v1/consumer-groups/:/subscription': () => [
        [`${V1}/consumer-groups/g/subscription`, (r) => r.rowsUpdated === 1, { subscriptionTimestamp: '2020-01-01T00:00:00Z' }]],
    'POST api/v1/consumer-groups/:/queues/:/seek': (w) => [
        [`${V1}/consumer-groups/g/queues/${w.queue}/seek`, (r) => r.partitionsUpdated === 1, { toEnd: true }]],
    'POST api/v1/consumer-groups/:/queues/:/partitions/:/seek': (w) => [
        [`${V1}/consumer-groups/g/queues/${w.queue}/partitions/${w.mark}/seek`, (r) => r.updated, { toEnd: true }]],
    'POST api/v1/consumer-groups/:/queues/:/configure': (w) => [
        [`${V1}/consumer-groups/g/queues/${w.queue}/configure`, (r) => r.queue === w.queue && r.ownOptions.retryLimit === 9, { options: { retryLimit: 9 } }]],
    'POST api/v1/consumer-groups/:/queues/:/pause': (w) => [[`${V1}/consumer-groups/g/queues/${w.queue}/pause`, (r) => r.paused && r.changed]],
    'POST api/v1/consumer-groups/:/queues/:/resume': (w) => [[`${V1}/consumer-groups/g/queues/${w.queue}/resume`, (r) => !r.paused && r.queue === w.queue]],
    'POST api/v1/consumer-groups/:/queues/:/partitions/:/end-lease': (w) => [{ dryRun: true }, {}]
        .map((body) => [`${V1}/consumer-groups/g/queues/${w.queue}/partitions/${w.mark}/end-lease`, (r) => r.redelivered === 1, body]),
    'GET api/v1/messages/search': (w) => ['transactionId=dead', 'text=mark', `transactionId=held&queue=${w.queue}`]
        .map((query) => [`${V1}/messages/search?${query}`, w.mark]),
    'GET api/v1/messages': (w) => [[`${V1}/messages`, w.mark], [`${V1}/messages?queue=${w.queue}`, w.mark]],
    'GET api/v1/messages/:/:': (w) => [[`${V1}/messages/${w.partitionId}/held`, w.mark]],
    'DELETE api/v1/messages/:/:': (w) => [[`${V1}/messages/${w.partitionId}/dead`, (r) => r.success]],
    'POST api/v1/messages/:/:/retry': (w) => [[`${V1}/messages/${w.partitionId}/dead/retry`, (r) => r.replayedAs.offset === 3, {}]],
    'POST api/v1/messages/:/:/dlq': (w) => [[`${V1}/messages/${w.partitionId}/next/dlq`, 'only named groups', {}]],
    'POST api/v1/traces': (w) => [[`${V1}/traces`, (r) => r.success, trace(w)]],
    'GET api/v1/traces/by-name/:': () => [[`${V1}/traces/by-name/flow`, (r) => r.total === 1 && r.traces.length === 1]],
    'GET api/v1/traces/:/:': (w) => [[`${V1}/traces/${w.partitionId}/held`, w.mark]],
    'POST api/v1/timers': (w) => [[`${V1}/timers`, 'rescheduled', { operations: [timer(w, 't')] }]],
    'GET api/v1/timers/:': (w) => [[`${V1}/timers/${w.queue}`, w.mark]],
    'GET api/v1/timers/:/*': (w) => [[`${V1}/timers/${w.queue}/t`, w.mark], [`${V1}/timers/${w.queue}/none`, `"${w.queue}"`]],
    'DELETE api/v1/timers/:/*': (w) => [[`${V1}/timers/${w.queue}/t`, 'cancelled']],
    'GET api/v1/schedules': (w) => [[`${V1}/schedules`, w.mark], [`${V1}/schedules?queue=${w.queue}`, w.mark]],
    'GET api/v1/schedules/:': (w) => [[`${V1}/schedules/${w.queue}`, w.mark]],
    'PUT api/v1/schedules/:/*': (w) => [[`${V1}/schedules/${w.queue}/s`, (r) => r.changed && !r.created,
        { cron: '0 0 29 2 *', timezone: 'Europe/Berlin', payload: w.mark, partition: w.mark, headers: { a: 'b' } }]],
    'GET api/v1/schedules/:/*': (w) => [[`${V1}/schedules/${w.queue}/s`, w.mark]],
    'DELETE api/v1/schedules/:/*': (w) => [[`${V1}/schedules/${w.queue}/s`, (r) => r.deleted]],
    'POST api/v1/schedules/:/*/pause': (w) => [[`${V1}/schedules/${w.queue}/s/pause`, (r) => r.paused && r.changed]],
    'POST api/v1/schedules/:/*/resume': (w) => [[`${V1}/schedules/${w.queue}/s/resume`, (r) => !r.paused && r.queue === w.queue]],
    'POST api/v1/schedules/:/*/run': (w) => [[`${V1}/schedules/${w.queue}/s/run`, 'queued', { transactionId: 'run' }]],
    'GET api/v1/jobs/:': (w) => [[`${V1}/jobs/${w.queue}?consumerGroup=g`, w.letterId]],
    'GET api/v1/jobs/:/:': (w) => ['', '&wait=true&timeout=1'].map((more) => [`${V1}/jobs/${w.queue}/held?consumerGroup=g${more}`, w.mark]),
    'POST api/v1/jobs/:': (w) => [['cancel', 'scheduled'], ['run', 'dead']]
        .map(([action, state]) => [`${V1}/jobs/${w.queue}`, (r) => r.count === 1, { action, state }]),
    'POST api/v1/jobs/:/:/cancel': (w) => [[`${V1}/jobs/${w.queue}/${w.mark}/cancel`, (r) => r.changed, {}]],
    'POST api/v1/jobs/:/:/move': (w) => [[`${V1}/jobs/${w.queue}/${w.mark}/move`, (r) => r.changed, { delaySeconds: 7200 }]],
    'POST api/v1/jobs/:/:/progress': (w) => [[`${V1}/jobs/${w.queue}/held/progress`, (r) => r.success, { leaseId: w.leaseId, progress: 1 }]],
    'POST api/v1/jobs/:/:/run': (w) => [[`${V1}/jobs/${w.queue}/dead/run`, (r) => r.changed, { consumerGroup: 'g' }]],
    'POST api/v1/fetch': (w) => [[`${V1}/fetch`, '"held"', { entries: [{ queue: w.queue, partition: w.mark, offset: 0 }] }]],
    'POST api/v1/fetch/offsets': (w) => [[`${V1}/fetch/offsets`, '"offset":0', { entries: [{ queue: w.queue, partition: w.mark, timestamp: 0 }] }]],
    'POST api/v1/partitions/changed': (w) => [[`${V1}/partitions/changed`, w.mark, { entries: [{ queue: w.queue }] }]],
    'POST api/v1/feed': (w) => [[`${V1}/feed`, '"held"', { from: 'earliest', queues: [w.queue] }]],
    'POST api/v1/ephemeral/push': (w) => [[`${V1}/ephemeral/push`, (r) => r.pushed === 1, ephemeral(w)]],
    'GET api/v1/ephemeral/pop': (w) => [[`${V1}/ephemeral/pop?queue=${w.queue}&batch=50`, w.mark]],
    'POST api/v1/ephemeral/ack': (w) => [[`${V1}/ephemeral/ack`, 'stale', { queue: w.queue, acks: [{ id: 'e:0:p:1' }] }]],
    'POST api/v1/ephemeral/configure': (w) => [[`${V1}/ephemeral/configure`, 'declared', { queue: w.queue, options: { maxLength: 5 } }]],
    'POST api/v1/ephemeral/reset': (w) => [[`${V1}/ephemeral/reset`, (r) => r.dropped === 1, { queue: w.queue }]],
    'DELETE api/v1/ephemeral/queue/:': (w) => [[`${V1}/ephemeral/queue/${w.queue}`, (r) => r.deleted]],
    'GET api/v1/ephemeral/queues': () => [[`${V1}/ephemeral/queues`, (r) => r.count === 1 && r.cellBytes === r.queues[0].bytes]],
    'GET api/v1/ephemeral/queues/:/depth': (w) => [[`${V1}/ephemeral/queues/${w.queue}/depth`, w.mark]],
    'POST streams/v1/state/partitions': (w) => [['/streams/v1/state/partitions', w.mark, { query_id: w.queryId }]],
    'POST streams/v1/claim': (w) => [['/streams/v1/claim', 'busy', { query_id: w.queryId, consumer_group: 'g', partition_ids: [w.partitionId] }]],
    'POST streams/v1/queries': (w) => [['/streams/v1/queries', w.queryId, { ...query(w), config_hash: 'other', reset: true }]],
    'POST streams/v1/state/get': (w) => [['/streams/v1/state/get', w.mark, state(w)]],
    'POST streams/v1/cycle': (w) => [['/streams/v1/cycle', (r) => r.success,
        { ...cycle(w), push_items: [item(w, 'more')], ack: { transactionId: 'held', leaseId: w.leaseId, status: 'completed', count: 1 } }]],
    'GET api/v1/status/queues': () => [[`${V1}/status/queues`, (r) => r.queues.length === 1]],
    'GET api/v1/status/queues/:': (w) => [[`${V1}/status/queues/${w.queue}`, w.mark]],
    'GET api/v1/status/analytics': () => [[`${V1}/status/analytics?interval=minute`, (r) => r.dataPoints.some((p) => p.messages === 7)]],
    'GET api/v1/analytics/queue-lag': () => [[`${V1}/analytics/queue-lag`, (r) => r.filter((p) => p.popCount === 7).length === 1]],
    'GET api/v1/analytics/queue-ops': () => [[`${V1}/analytics/queue-ops`, (r) => r.series.filter((p) => p.pushMessages === 7).length === 1]],
    'GET api/v1/analytics/queue-parked-replicas': () => [[`${V1}/analytics/queue-parked-replicas`, (r) => r.series.filter((p) => p.parkedCount === 7).length === 1]],
    'GET api/v1/analytics/retention': () => [[`${V1}/analytics/retention`, (r) => r.totals.totalMsgs === 7]],
};

export const byTenant = {
    'GET api/v1/flows/*': () => [[`${V1}/flows/k`, (r) => r.key === 'k']],
    'GET api/v1/traces/names': () => [[`${V1}/traces/names`, (r) => r.total === 2 && r.trace_names.every((n) => n.trace_count === 1)]],
    'POST api/v1/kv': (w) => [{ op: 'getMany', keys: ['k'] }, { op: 'getPrefix', prefix: 'k' }, { ...put(w), expect: 0, required: true }]
        .map((op) => [`${V1}/kv`, w.mark, [{ ns: 'ns', ...op }]]),
    'POST api/v1/locks': (w) => [[`${V1}/locks`, (r) => r.results[0].already, acquire(w)]],
    'GET api/v1/kv/:/*': (w) => [[`${V1}/kv/ns/k`, w.mark]],
    'GET api/v1/blocks': (w) => [[`${V1}/blocks`, (r) => r.blocks.every(({ sub }) => sub === w.mark)]],
    'POST api/v1/blocks': (w) => [[`${V1}/blocks`, w.mark, { sub: w.mark, ttlSeconds: 900 }]],
    'DELETE api/v1/blocks': () => [[`${V1}/blocks?sub=nobody`, (r) => r.removed === false]],
    'PUT api/v1/kv/:/*': () => [[`${V1}/kv/ns/k`, (r) => r.applied, { value: 1, forever: true }]],
    'DELETE api/v1/kv/:/*': () => [[`${V1}/kv/ns/k`, (r) => r.applied]],
    'GET api/v1/resources/kv/namespaces': (w) => [[`${V1}/resources/kv/namespaces`, (r) => r.namespaces.map((n) => n.namespace).join() === `${w.mark},ns,queen-locks`]],
    'POST api/v1/resources/kv/list': (w) => [[`${V1}/resources/kv/list`, w.mark, { namespace: 'ns' }]],
};

export const noData = ['GET health', 'GET status'];

export const spanning = [
    'GET api/v1/system/maintenance', 'POST api/v1/system/maintenance', 'GET api/v1/system/maintenance/pop',
    'POST api/v1/system/maintenance/pop', 'GET api/v1/system/kv-timers', 'POST api/v1/system/kv-timers', 'GET api/v1/status',
    'GET api/v1/status/buffers', 'POST api/v1/stats/refresh', 'GET api/v1/analytics/system-metrics',
    'GET api/v1/analytics/worker-metrics', 'GET api/v1/analytics/postgres-stats', 'GET api/v1/system/shared-state',
    'GET api/v1/system/suspensions', 'POST api/v1/system/suspensions', 'GET metrics', 'GET metrics/prometheus',
];

export const methodOf = (route) => route.split(' ')[0];
export const onlyReads = (route) => methodOf(route) === 'GET' && !route.includes('/pop');
export const sendTo = (who, route) => who.send(methodOf(route), `/${route.split(' ')[1]}`, methodOf(route) === 'POST' ? {} : undefined);

const IDS = ['partitionId', 'leaseId', 'letterId', 'queryId'];
const wire = ([target, , body]) => JSON.stringify([target, body]);

/* The answers to those requests of a route that differ when `changes` replace some of w's values. */
export async function sendChanged(route, w, changes) {
    const requests = byQueue[route] ?? byTenant[route];
    const own = requests(w).map(wire);
    const answers = [];
    for (const [target, , body] of requests({ ...w, ...changes }).filter((request) => !own.includes(wire(request)))) {
        const { status, text } = await w.send(methodOf(route), target, body);
        answers.push({ status, text: text.replace(/[0-9a-f]{8}-[0-9a-f-]{27}|"now_ms":\d+/g, 'ID') });
    }
    return answers;
}

/* The route treats the others' ids as unknown, works on w's own data, and neither shows nor changes the others'. */
export async function assertApart(route, w, others) {
    for (const other of others) {
        for (const keys of [IDS, ['partitionId'], ['queryId']]) {
            const withIds = (id) => sendChanged(route, w, Object.fromEntries(keys.map((key) => [key, id(key)])));
            assert.deepEqual(await withIds((key) => other[key]), await withIds(() => randomUUID()));
        }
    }
    for (const [target, expected, body] of (byQueue[route] ?? byTenant[route])(w)) {
        const answer = await w.send(methodOf(route), target, body);
        const said = `${target}: ${answer.status} ${answer.text}`;
        assert.ok(typeof expected === 'string' ? answer.text.includes(expected) : answer.status < 300 && expected(answer.json), said);
        assert.doesNotMatch(answer.text, /-[0-9a-f]{12}\/| {20}/, `a stored name in ${said}`);
        for (const other of others) for (const key of ['mark', ...IDS]) assert.ok(!answer.text.includes(other[key]), `a foreign ${key} in ${said}`);
    }
    if (!onlyReads(route)) for (const other of others) assert.deepEqual(await snapshot(other), other.before);
}
