// The steps that change a tenant's schedule, and the wait for its ticks. A tenant has one at most, because ticks of the same moment have no order.
import { until } from '../queen.mjs';
import { HOUR } from './options.mjs';
import { Schedule } from './schedule.mjs';
import { fetchFrom } from './steps_operate.mjs';

const schedulePath = (t, key) => `/schedules/${t.queue}/${key}`;

/* A keeper may take a second to find a tick that was moved into the past, so only some rounds have schedules. */
const hasSchedules = ({ walk }) => walk.steps % 700 <= 200;

function put(t, { key, everySeconds, log, body }) {
    return t.call('PUT', schedulePath(t, key), { everySeconds, partition: log.name, payload: body });
}

function expectPut(t, what, { created, changed, next }, expected) {
    const { key, everySeconds, log, body } = t.model.schedule;
    t.expect(`schedule ${key} every ${everySeconds / HOUR} h into ${log.name}: ${body}`, { created, changed, next }, { ...expected, next: t.model.schedule.next });
    t.model.saw(`schedule: ${what}`);
}

/* A new timing goes to a partition without ticks of that key. Otherwise the real second of each PUT would decide whether two ids are equal. */
export async function setTiming(t) {
    const old = t.model.schedule;
    const key = old?.key ?? `k${++t.lastBody}`;
    const log = t.random.pick(t.model.logs.filter(({ messages }) => !messages.some(({ id }) => id.startsWith(`${key}@`))));
    if (!log || !hasSchedules(t)) return false;
    const everySeconds = t.random.pick([HOUR, 2 * HOUR, 5 * HOUR].filter((seconds) => seconds !== old?.everySeconds));
    const fields = { key, everySeconds, log, body: `${t.name}${++t.lastBody}` };
    const answer = await put(t, fields);
    t.model.schedule = new Schedule(t.model, fields, answer.next[0]);
    expectPut(t, old ? 'new timing' : 'created', answer, { created: !old, changed: true });
}

/* As a service does at each start. The rhythm stays. */
export async function putAgain(t) {
    const { schedule } = t.model;
    if (!schedule) return false;
    const changed = t.random.chance(0.5);
    if (changed) schedule.body = `${t.name}${++t.lastBody}`;
    expectPut(t, changed ? 'new payload' : 'unchanged', await put(t, schedule), { created: false, changed });
}

export async function unschedule(t) {
    if (!t.model.schedule) return false;
    const { key } = t.model.schedule;
    for (const expected of [true, false]) t.expect(`delete schedule ${key}`, (await t.call('DELETE', schedulePath(t, key))).deleted, expected);
    t.model.schedule = null;
}

export const endSchedules = (t) => hasSchedules(t) || unschedule(t);

/* Follows the passing of hours. The keepers of both hosts compete for the tick; a later step would find one too many. */
export async function awaitTick(t) {
    const { schedule } = t.model;
    const tick = schedule?.fire();
    if (!tick) return;
    const records = await until(async () => {
        const entry = await fetchFrom(t, schedule.log, tick.offset);
        return entry.records.length > 0 && entry.records;
    }, `the tick ${tick.id}`, 60000);
    t.expect(`tick into ${schedule.log.name}`, records.map(({ transactionId, payload }) => [transactionId, payload]), [[tick.id, tick.body]]);
}
