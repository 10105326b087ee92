// The routes of schedules as functions, and ways to move a schedule's clock.
import assert from 'node:assert/strict';
import { changeSchedules } from './internals/schedules.mjs';
import { until } from './wait.mjs';

export const NEVER = 315360000; // the largest everySeconds
export const PATIENCE_MS = 60000;

export const schedulePath = (queue, key) => `/api/v1/schedules/${encodeURIComponent(queue)}/${encodeURIComponent(key)}`;

export function tryPut(queen, queue, key, body, options) {
    return queen.request('PUT', schedulePath(queue, key), { ...options, body: typeof body === 'string' ? body : JSON.stringify(body) });
}

/* Without a body, a schedule that fires only when makeDue() says so. */
export async function put(queen, queue, key, body = { everySeconds: NEVER, payload: 1 }, options = {}) {
    const answer = await tryPut(queen, queue, key, body, options);
    assert.equal(answer.status, 200, answer.text);
    return answer.json;
}

/* action is pause, resume or run. */
export const act = (queen, queue, key, action, body = {}, options = {}) => queen.post(`${schedulePath(queue, key)}/${action}`, body, options);

export const show = async (queen, queue, key, options) => (await queen.get(schedulePath(queue, key), options)).json;

/* Resolves to the schedule once the condition holds for it. */
export function untilSchedule(queen, queue, key, condition, options) {
    let schedule;
    return until(async () => condition(schedule = await show(queen, queue, key, options)) && schedule,
        () => `${condition} for ${JSON.stringify(schedule)}`, PATIENCE_MS);
}

/* A time in the last year, as the API writes it. */
const base = Math.floor(Date.now() / 1000) - 365 * 86400;
export const past = (second) => new Date((base + second) * 1000).toISOString().replace('Z', '000Z');

/* Makes the tick at past(second) due in every schedule of the queue. */
export const makeDue = (instance, queue, second) => changeSchedules(instance, queue, { nextAt: past(second) });

export const fired = (queen, queue, key, second, options) => untilSchedule(queen, queue, key, (s) => s.lastFiredAt === past(second), options);

/* The transaction ids that the queue stores, sorted. */
export async function storedIds(queen, queue, options) {
    const answer = await queen.get(`/api/v1/messages?queue=${queue}&limit=1000`, options);
    return answer.json.messages.map((m) => m.transactionId).sort();
}
