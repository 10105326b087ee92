// The steps of the walks with retentionBytes. The limit binds only within a step, because the model cannot predict sizes.
// Between steps it is far away, so the server must keep its count right through clears, replays and age limits.
import { enforceSizes, sizedSegments } from '../internals/retention_bytes.mjs';
import { query } from '../queen.mjs';
import { placeOf } from '../readers.mjs';
import { until } from '../wait.mjs';
import { applySizeLimit, bytesOf, deletable } from './size_limit.mjs';
import { pushItem } from './steps_deliver.mjs';
import { fetchFrom, inspect } from './steps_operate.mjs';
import { WEIGHTS } from './walk.mjs';

const FAR_AWAY = 2 ** 40;

const instanceOf = (t) => t.walk.hosts[0].instance;
const configure = (t, options, queue = t.queue) => t.call('POST', '/configure', { queue, options });

async function segmentsOf(t) {
    const { partitions } = await t.call('GET', `/resources/queues/${t.queue}`);
    const logs = new Map(partitions.map(({ id, name }) => [id, t.model.logs.find((log) => log.name === name)]));
    return (await sizedSegments(instanceOf(t), [...logs.keys()])).map((segment) => ({ ...segment, log: logs.get(segment.partitionId) }));
}

/* Segments of the same time go in any order, so the limit never falls between them. A message that exceeds the limit
 * goes out of order, so such a limit is lowered until it deletes everything. */
function someLimit(t, segments, keepLast) {
    const [choice, isExact] = [t.random.below(10), t.random.chance(0.5)];
    const candidates = deletable(segments, keepLast);
    if (choice === 9) return 1;
    const last = candidates[Math.ceil(candidates.length * choice / 10) - 1];
    const deleted = candidates.filter(({ time }) => time <= last?.time);
    const isAlone = deleted.filter(({ time }) => time === last.time).length === 1;
    const limit = Math.max(bytesOf(segments) - bytesOf(deleted) + (isAlone && !isExact ? last.bytes - 1 : 0), 1);
    return segments.some(({ isSingle, bytes }) => isSingle && bytes > limit) ? 1 : limit;
}

async function limitSize(t) {
    const { model } = t;
    const segments = await segmentsOf(t);
    const retentionKeepLast = t.random.pick([0, 0, 1, 6]);
    const limit = { retentionKeepLast, retentionBytes: someLimit(t, segments, retentionKeepLast) };
    if (model.options.retentionEnabled && model.options.retentionBytes) model.saw('retentionBytes: counted since an earlier step');
    const size = bytesOf(segments) - bytesOf(applySizeLimit(model, segments, limit));

    await configure(t, { retentionEnabled: true, ...limit });
    await until(async () => { // a round passes over a partition that the sweep holds
        await enforceSizes(instanceOf(t));
        return bytesOf(await segmentsOf(t)) <= size;
    }, `${JSON.stringify(limit)} leaves ${size} bytes`);
    await enforceSizes(instanceOf(t));
    t.expect(`size under ${JSON.stringify(limit)}`, (await t.call('GET', `/resources/queues/${t.queue}`)).retainedBytes, size);

    model.options.retentionBytes = FAR_AWAY;
    await configure(t, { retentionEnabled: model.options.retentionEnabled, retentionBytes: FAR_AWAY, retentionKeepLast: null });
    for (const log of model.logs) t.expect(`start of ${log.name}`, (await fetchFrom(t, log, log.end)).logStartOffset, log.start);
}

/* A writer that has read the log up to its start is refused, unless the limit has left nothing else. */
async function appendConditionally(t) {
    const log = t.random.pick(t.model.logs);
    const expectedOffset = t.random.pick([log.end, log.start, 0]);
    const message = { log, id: `m${++t.lastBody}`, body: `${t.name}${t.lastBody}` };
    const isStored = expectedOffset === log.end;
    const { status } = await t.request('POST', '/push', { items: [{ ...pushItem(t, message), expectedOffset }] });
    t.expect(`append to ${log.name} at ${expectedOffset}`, status, isStored ? 201 : 409);
    t.model.saw(`append after retentionBytes: ${isStored ? 'stored' : 'refused'}`);
    if (isStored && log.start === log.end) t.model.saw('append after retentionBytes: stored in an emptied partition');
    if (isStored) t.model.push([message]);
}

async function limitAndAppend(t) {
    await limitSize(t);
    await appendConditionally(t);
    await inspect(t);
}

/* A paused reader loses what the limit deletes, and then copies the rest. It is removed again, because the other steps know only two groups. */
async function limitBesideReader(t) {
    const reader = `${t.queue}.reader${++t.lastBody}`;
    const place = `/consumer-groups/${placeOf(reader)}/queues/${t.queue}`;
    const stored = () => t.model.logs.flatMap((log) => log.messages.slice(log.start).map(({ body }) => `${log.name} ${body}`)).sort();
    await configure(t, { from: t.queue, retentionEnabled: false, dedupWindowSeconds: 0 }, reader);
    await t.call('POST', `${place}/pause`, {});
    await t.call('POST', `${place}/seek`, { timestamp: '2000-01-01T00:00:00Z' });
    const before = stored().length;
    await limitSize(t);
    const groups = await t.call('GET', `/consumer-groups${query({ queue: t.queue })}`);
    t.expect('lost by the reader', groups.find(({ name }) => name === placeOf(reader)).expiredUnread ?? 0, before - stored().length);
    if (stored().length < before) t.model.saw('retentionBytes: ahead of a reader');

    await t.call('POST', `${place}/resume`, {});
    const depth = `/resources/queues/${t.queue}/depth${query({ group: placeOf(reader) })}`;
    await until(async () => (await t.call('GET', depth)).pending === 0, 'the reader has caught up');
    const { entries } = await t.call('POST', '/fetch', { entries: t.model.logs.map(({ name }) => ({ queue: reader, partition: name, offset: 0 })) });
    t.expect('copies', entries.flatMap(({ partition, records }) => records.map(({ payload }) => `${partition} ${payload}`)).sort(), stored());
    await t.call('DELETE', `/resources/queues/${reader}`);
}

/* For runWalks(). A keeper would notice a step of the clock in its next round. */
export const SIZE_VARIANT = {
    steps: { limitAndAppend, limitBesideReader },
    weights: { ...WEIGHTS, push: 120, replayMany: 25, deadLetterHead: 25, limitAndAppend: 40, limitBesideReader: 5 },
    afterClockStep: enforceSizes,
};
