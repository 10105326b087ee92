// The history that both twins get, in stages. Each partition is named for what happens in it first.
import { expireLeases } from '../internals/cursors.mjs';
import { ageMessages } from '../internals/segments.mjs';
import { fireAllTimers, makeTimersDue } from '../internals/timers.mjs';
import { query, until } from '../queen.mjs';
import { GROUP_PATH, QUEUE } from './twin.mjs';

const HOUR = 3600;
const FILLED = ['leased', 'failing', 'dead', 'crashing', 'retrying', 'waiting', 'done'];
const REFUSED = { refused: true };

/** Only the queue has the first messages of each partition, so an offset among the copies is always lower. */
async function start(twin) {
    await twin.post('configure', { queue: QUEUE, namespace: 'shop', task: 'ship', options: { leaseTime: HOUR, retryLimit: 5 } });
    for (const partition of [...FILLED, 'empty']) {
        await twin.push(partition, 0, 1, 2, 3, 4, 5, 6, 7, 8, 9);
        await twin.post(`queues/${QUEUE}/truncate`, { partition, beforeOffset: 10 });
    }
    for (const partition of FILLED) {
        await twin.push(partition, 10, 11, 12);
        await twin.push(partition, 13, 14);
    }
    await twin.learnPartitions();
    await twin.pop('done', 5, { subscriptionMode: 'all', autoAck: true, where: twin.where });
    await ageMessages(twin.instance, undefined, '2 hours');
}

/** Resolves once the group's page counts the poll. The poll is repeated until it gets a message. */
async function startPoll(twin, partition) {
    const target = `pop/queue/${QUEUE}/partition/${partition}?consumerGroup=g&wait=true&autoAck=true`;
    const poll = async () => (twin.polled = (await twin.peek(target)).messages?.[0]);
    until(poll, 'a message', Infinity).catch(() => {}); // the broker may stop before one comes
    await until(async () => (await twin.peek(GROUP_PATH)).waitingPolls === 1, 'the poll is counted');
}

async function consume(twin) {
    const { leaseId } = await twin.pop('leased', 3);
    await twin.ack('leased-10', 'completed');
    await twin.post(`lease/${leaseId}/extend`, { seconds: HOUR });
    await twin.post('workers/w', { kind: 'test', host: 'h', queues: [{ queue: QUEUE, consumerGroup: 'g' }], leases: [leaseId] });
    await twin.post('traces', { ...twin.leased('leased-11'), leaseId: undefined, traceNames: ['flow'], data: { step: 1 } });

    await twin.pop('failing', 3);
    await twin.ack('failing-11', 'failed', { error: 'no stock' });

    for (const id of ['dead-10', 'dead-11', 'dead-12', 'dead-13', 'dead-14']) {
        await twin.pop('dead', 1);
        await twin.post('ack/batch', { consumerGroup: 'g', acknowledgments: [{ ...twin.leased(id), status: 'dlq', error: 'bad address' }] });
    }

    for (let crashes = 0; crashes < 3; crashes++) await expireLeases(twin.instance, await twin.pop('crashing', 3));

    await twin.post(`${GROUP_PATH}/configure`, { options: { retryMode: 'later' } });
    await twin.pop('retrying', 2);
    await twin.ack('retrying-10', 'failed', { error: 'try later', delaySeconds: HOUR });
    await twin.ack('retrying-11', 'completed');
    await twin.post(`${GROUP_PATH}/configure`, { options: { retryMode: null, retryLimit: 9 } });

    await startPoll(twin, 'done');
}

/** The group `other` finishes all but the partition `waiting`, in which it is slower than `g`. */
async function addGroup(twin) {
    await twin.pop('waiting', 2, { autoAck: true });
    for (const partition of FILLED.filter((name) => name !== 'waiting'))
        await twin.call('GET', `pop/queue/${QUEUE}/partition/${partition}?consumerGroup=other&subscriptionMode=all&autoAck=true&batch=5`);
}

async function pause(twin) {
    await twin.post(`${GROUP_PATH}/pause`);
    await twin.post('configure', { queue: QUEUE, options: { paused: true, maxSize: 5 } });
    await twin.post('push', { items: [{ queue: QUEUE, partition: 'done', payload: 1 }] }, REFUSED);
}

async function resumeAndFire(twin) {
    await twin.post('configure', { queue: QUEUE, options: { paused: false, maxSize: 0 } });
    await twin.post(`${GROUP_PATH}/resume`);
    await twin.post('push', { items: [{ queue: QUEUE, partition: 'done', transactionId: 'done-15', payload: 1, delaySeconds: HOUR }] });
    const { rows } = await twin.call('GET', `timers/${QUEUE}`);
    await twin.call('GET', `timers/${QUEUE}/${rows.find(({ timerKey }) => timerKey.startsWith('retry:')).timerKey}`);
    await makeTimersDue(twin.instance, QUEUE);
    await fireAllTimers(twin.instance, QUEUE);
    twin.calls.push({ method: 'GET', path: '/api/v1/pop (the waiting poll)', body: await until(() => twin.polled, 'the poll gets the message') });

    await twin.call('PUT', `schedules/${QUEUE}/nightly`, { everySeconds: 24 * HOUR, partition: 'done', payload: 2 });
    await twin.post(`schedules/${QUEUE}/nightly/run`, { transactionId: 'done-16' });
    await twin.call('GET', `schedules/${QUEUE}/nightly`);
    await twin.call('DELETE', `schedules/${QUEUE}/nightly`);
}

/** Each pop has just one partition to choose. */
async function popInEveryWay(twin) {
    const parameters = { consumerGroup: 'g', batch: 1, autoAck: true };
    await twin.pop('done', 1, { autoAck: true });
    for (const partition of ['failing', 'crashing', 'retrying', 'waiting']) await twin.pop(partition, 1);
    await twin.push('done', 17, 18, 19, 20, 21, 22);
    await twin.call('GET', `pop/queue/${QUEUE}${query(parameters)}`);
    await twin.call('GET', `pop${query({ ...parameters, namespace: 'shop' })}`);
    await twin.call('GET', `pop${query({ ...parameters, task: 'ship' })}`);
    await twin.post(`pop/queues${query(parameters)}`, { queues: [{ queue: QUEUE }] });
    await twin.pop('done', 1);
    const { next } = await twin.post('ack/batch', {
        consumerGroup: 'g', acknowledgments: [{ ...twin.leased('done-21'), status: 'completed' }], next: { queue: QUEUE, batch: 1 },
    });
    twin.batches.done = next;
}

async function transact(twin) {
    const { partitionId, messages: [{ offset }] } = twin.batches.done;
    await twin.post('transaction', { operations: [
        { type: 'ack', ...twin.leased('done-22'), status: 'completed' },
        { type: 'link', queue: 'archive', partition: 'by-id', from: { partitionId, offset } },
        { type: 'link', queue: 'archive', partition: 'by-name', from: { queue: QUEUE, partition: 'done', offset } },
    ] });
    await twin.post('fetch', { entries: ['by-id', 'by-name'].map((partition) => ({ queue: 'archive', partition, offset: 0 })) });
    await twin.post('transaction', { positions: [{ queue: QUEUE, partition: 'done', consumerGroup: 'g', offset: 20, metadata: 'saved' }] });
}

async function stream(twin) {
    const registered = await twin.post('/streams/v1/queries', { name: 'totals', source_queue: QUEUE, config_hash: 'h' });
    const { partitionId, leaseId, messages } = await twin.pop('done', 3), ofQuery = { query_id: registered.query_id };
    await twin.post('/streams/v1/cycle', {
        ...ofQuery, partition_id: partitionId, consumer_group: 'g', state_ops: [{ type: 'upsert', key: 'sum', value: 3 }],
        ack: { transactionId: messages.at(-1).transactionId, leaseId, status: 'completed', count: 3 },
    });
    await twin.post('/streams/v1/state/get', { ...ofQuery, partition_id: partitionId });
    const { partitions } = await twin.post('/streams/v1/state/partitions', ofQuery);
    await twin.post('/streams/v1/claim', { ...ofQuery, consumer_group: 'g', partition_ids: partitions.map((entry) => entry.partition_id), lease_seconds: HOUR });
    await twin.post(`${GROUP_PATH}/partitions/done/end-lease`);
}

async function repair(twin) {
    const message = (id) => `messages/${twin.partitionId(id.split('-')[0])}/${id}`, group = { consumerGroup: 'g' };
    const { messages: letters } = await twin.peek(`dlq?queue=${QUEUE}`);
    await twin.post(`${message('dead-10')}/retry`, { onlyFailedGroup: true });
    await twin.post(`dlq/${letters.find(({ transactionId }) => transactionId === 'dead-11').id}/replay`, { onlyFailedGroup: true });
    await twin.call('DELETE', message('dead-12'));
    await twin.post('dlq/replay', { queue: QUEUE, ...group });
    await twin.pop('dead', 1);

    const { rows: [retry] } = await twin.peek(`timers/${QUEUE}`);
    await twin.call('DELETE', `timers/${QUEUE}/${retry.timerKey}`);

    await twin.post(`${GROUP_PATH}/partitions/leased/end-lease`, { dryRun: true });
    await twin.post(`${message('leased-11')}/dlq?offset=11`, { ...group, endLease: true, error: 'by hand' });
}

async function seek(twin) {
    await twin.post(`${GROUP_PATH}/partitions/done/seek`, { offset: 12, dryRun: true });
    await twin.post(`${GROUP_PATH}/seek?counts=true`, { toEnd: true });
    await twin.post(`${GROUP_PATH}/seek?counts=true`, { timestamp: '2000-01-01T00:00:00Z' });
    await twin.post(`${GROUP_PATH}/partitions/done/seek?counts=true`, { offset: 12 });
    await twin.post(`${GROUP_PATH}/partitions/empty/seek`, { toEnd: true });
    await twin.pop('done', 2);
    await twin.post('consumer-groups/g/subscription', { subscriptionTimestamp: '2000-01-01T00:00:00Z' });
}

async function deleteMessages(twin) {
    await twin.post(`queues/${QUEUE}/truncate`, { partition: 'failing', beforeOffset: 12 }, REFUSED);
    await twin.post(`queues/${QUEUE}/truncate`, { partition: 'failing', beforeOffset: 12, force: true });
    await twin.post('configure', { queue: QUEUE, dryRun: true, options: { retentionEnabled: true, retentionSeconds: HOUR } });
    await twin.post(`queues/${QUEUE}/erase`, { partition: 'crashing', dryRun: true });
    await twin.pop('crashing', 1);
    await twin.ack('crashing-10', 'dlq');
    await twin.post(`queues/${QUEUE}/erase`, { partition: 'crashing' });
    await twin.push('crashing', 0, 1);
}

async function clear(twin) {
    await twin.call('DELETE', `dlq?queue=${QUEUE}&consumerGroup=g`);
    await twin.call('DELETE', `queues/${QUEUE}/clear?counts=true`);
    await twin.push('leased', 15, 16);
    await twin.pop('leased', 1);
}

async function remakeGroup(twin) {
    await twin.ack('leased-15', 'dlq');
    await twin.call('DELETE', GROUP_PATH);
    await twin.call('GET', `consumer-groups?queue=${QUEUE}`);
    await twin.pop('leased', 1, { subscriptionMode: 'new', where: twin.where });
    await twin.post('dlq/replay', { queue: QUEUE, consumerGroup: 'g' });
    await twin.push('waiting', 15, 16);
    await twin.pop('waiting', 2);
    await twin.ack('waiting-15', 'completed');
}

async function applyOwnExport(twin) {
    const file = await twin.peek('export');
    twin.calls.push({ ...await twin.read('POST', 'apply', file), sent: 'its own export' });
}

/** The stages that leave a group at work in every way. */
export const BUSY = {
    'a first pop': start,
    'leases, failures, dead letters and a waiting poll': consume,
    'a second group': addGroup,
};

export const LATER = {
    'pauses and a full queue': pause,
    'timers and schedules': resumeAndFire,
    'every kind of pop': popInEveryWay,
    'a transaction': transact,
    'a stream': stream,
    "an operator's repairs": repair,
    'seeks': seek,
    'a truncation and an erase': deleteMessages,
    'a clear': clear,
    'the deletion of the group, and a new first pop': remakeGroup,
    'a queue file': applyOwnExport,
};

/** After it, no report of the group or the queue is left. */
export async function end(twin) {
    await twin.call('DELETE', 'consumer-groups/g');
    await twin.call('GET', 'consumer-groups');
    await twin.pop('leased', 1, { subscriptionMode: 'all', where: twin.where });
    await twin.call('DELETE', `resources/queues/${QUEUE}`);
    await twin.call('GET', 'consumer-groups');
    await twin.call('GET', 'resources/overview');
}
