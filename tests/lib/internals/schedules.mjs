// Stored schedules.
import { literal } from './sql.mjs';

const COLUMNS = { nextAt: 'next_at', retryAt: 'retry_at', lastTickAt: 'last_tick_at', timezone: 'timezone', partition: 'partition', payload: 'payload' };

/* SQL that changes the schedules of a queue, in every tenant, or only the one with this key.
 * changes: fields of COLUMNS. A time is text that PostgreSQL reads, such as 'now' or 'infinity'. The payload is a Buffer. */
export function changeSchedulesSql(queue, changes, key) {
    const set = Object.entries(changes).map(([name, value]) => `${COLUMNS[name]} = ${literal(Buffer.isBuffer(value) ? `\\x${value.toString('hex')}` : value)}`);
    return `update queen.schedules set ${set} where queen.name_plain_v1(queue) = ${literal(queue)}${key === undefined ? '' : ` and key = ${literal(key)}`}`;
}

export const changeSchedules = (instance, queue, changes, key) => instance.psql(changeSchedulesSql(queue, changes, key));

/* Adds schedules with the keys 1 to count. */
export const addSchedules = (instance, queue, count, { everySeconds, nextAt }) => instance.psql(`
    insert into queen.schedules (queue, key, every_seconds, partition, payload, next_at)
    select ${literal(queue)}, n, ${everySeconds}, 'Default', '1', ${literal(nextAt)} from generate_series(1, ${count}) n`);

/* Whether the queue has schedules, and none is due. */
export const schedulesAreAhead = async (instance, queue) =>
    await instance.psql(`select bool_and(next_at > now()) from queen.schedules where queue = ${literal(queue)}`) === 't';

/* The stored payload of the queue's only schedule, as a Buffer. */
export const storedSchedulePayload = async (instance, queue) =>
    Buffer.from(await instance.psql(`select encode(payload, 'hex') from queen.schedules where queue = ${literal(queue)}`), 'hex');
