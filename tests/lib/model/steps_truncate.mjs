// The steps of the walks with truncations.
import { query } from '../queen.mjs';
import { placeOf } from '../readers.mjs';
import { until } from '../wait.mjs';
import { pushItem } from './steps_deliver.mjs';
import { expectLosses, fetchFrom } from './steps_operate.mjs';
import { batchInQueue, truncate } from './truncation.mjs';
import { WEIGHTS } from './walk.mjs';

const bodiesOf = (log) => log.messages.slice(log.start).map(({ body }) => body);

/* Mostly near a cursor or inside a lease, where the rules differ. */
function someOffset(t, log) {
    const cursors = t.model.cursorsOn(log);
    const slowest = Math.min(...cursors.map((cursor) => cursor.log.toQueue(cursor.head)));
    const anywhere = log.start + t.random.below(log.end - log.start + 1);
    return t.random.pick([slowest, slowest, slowest + 1, anywhere, log.start, log.end, log.end + 1,
        ...cursors.filter(({ batch }) => batch).map(batchInQueue).flatMap(({ from, end }) => [from + 1, end - 1, end])]);
}

async function expectTruncation(t, log, body, expected) {
    const { status, json } = await t.request('POST', `/queues/${t.queue}/truncate`, { partition: log.name, ...body });
    const answer = { ...json, status, unfinished: Object.fromEntries(json.unfinished?.map(({ consumerGroup, messages }) => [consumerGroup, messages]) ?? []) };
    t.expect(`truncate ${log.name} ${JSON.stringify(body)}`, Object.fromEntries(Object.keys(expected).map((name) => [name, answer[name]])), expected);
}

async function expectStored(t, log) {
    const { logStartOffset, records } = await fetchFrom(t, log, log.start);
    t.expect(`stored in ${log.name}`, [logStartOffset, records.map(({ payload }) => payload)], [log.start, bodiesOf(log)]);
}

async function truncateLog(t, log = t.random.pick(t.model.logs)) {
    const body = { beforeOffset: someOffset(t, log), force: t.random.chance(0.5), dryRun: t.random.chance(0.1) };
    await t.sendRepeatable(() => expectTruncation(t, log, body, truncate(t.model, log, body)));
    await expectStored(t, log);
    await expectLosses(t);
}

/* A writer that takes the number of stored messages for the end is refused. */
async function truncateAndAppend(t) {
    const log = t.random.pick(t.model.logs);
    await truncateLog(t, log);
    const expectedOffset = t.random.pick([log.end, log.end - log.start]);
    const message = { log, id: `m${++t.lastBody}`, body: `${t.name}${t.lastBody}` };
    const isStored = expectedOffset === log.end;
    const { status } = await t.request('POST', '/push', { items: [{ ...pushItem(t, message), expectedOffset }] });
    t.expect(`append to ${log.name} at ${expectedOffset}`, status, isStored ? 201 : 409);
    t.model.saw(`append after a truncation: ${!isStored ? 'refused' : log.start === log.end ? 'stored in an emptied partition' : 'stored'}`);
    if (isStored) t.model.push([message]);
}

/* A paused reader holds the truncation back, loses what force deletes, and then copies the rest. It is removed again, because the other steps know only two groups. */
async function truncateBesideReader(t) {
    const log = t.random.pick(t.model.logs.filter(({ start, end }) => start < end));
    if (!log) return false;
    const reader = `${t.queue}.reader${++t.lastBody}`;
    const group = placeOf(reader);
    const act = (action, body = {}) => t.call('POST', `/consumer-groups/${group}/queues/${t.queue}/${action}`, body);
    await t.call('POST', '/configure', { queue: reader, options: { from: t.queue, retentionEnabled: false, dedupWindowSeconds: 0 } });
    await act('pause');
    await act('seek', { timestamp: '2000-01-01T00:00:00Z' });

    const lost = 1 + t.random.below(log.end - log.start);
    const body = { beforeOffset: log.start + lost, force: true };
    const expected = truncate(t.model, log, body);
    const unfinished = { ...expected.unfinished, [group]: lost };
    await expectTruncation(t, log, { ...body, force: false }, { status: 409, unfinished });
    await expectTruncation(t, log, body, { ...expected, unfinished });
    const groups = await t.call('GET', `/consumer-groups${query({ queue: t.queue })}`);
    t.expect('lost by the reader', groups.find(({ name }) => name === group).expiredUnread, lost);

    await act('resume');
    await until(async () => (await t.call('GET', `/resources/queues/${t.queue}/depth${query({ group })}`)).pending === 0, 'the reader has caught up');
    const { entries: [{ records }] } = await t.call('POST', '/fetch', { entries: [{ queue: reader, partition: log.name, offset: 0 }] });
    t.expect('copies', records.map(({ payload }) => payload), bodiesOf(log));
    await t.call('DELETE', `/resources/queues/${reader}`);
}

/* For runWalks(). */
export const TRUNCATION_VARIANT = {
    steps: { truncateLog, truncateAndAppend, truncateBesideReader },
    weights: { ...WEIGHTS, push: 120, replayMany: 25, deadLetterHead: 25, truncateLog: 60, truncateAndAppend: 20, truncateBesideReader: 4 },
};
