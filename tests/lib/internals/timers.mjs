// Stored timers, which include delayed messages. No change made here wakes the keeper.
import { literal } from './sql.mjs';

const ofQueue = (queue) => (queue === undefined ? 'true' : `queue = ${literal(queue)}`);

/* Without a queue, of all queues. */
export const timerCount = async (instance, queue) => Number(await instance.psql(`select count(*) from queen.log_timers where ${ofQueue(queue)}`));

/* {key, partition, lastError, bytes} of each timer, by key. bytes is the stored message, as a Buffer. */
export async function storedTimers(instance, queue) {
    const rows = JSON.parse(await instance.psql(`select coalesce(json_agg(json_build_array(timer_key, partition, last_error, encode(blob, 'hex')) order by timer_key), '[]')
        from queen.log_timers where ${ofQueue(queue)}`));
    return rows.map(([key, partition, lastError, hex]) => ({ key, partition, lastError, bytes: Buffer.from(hex, 'hex') }));
}

export const makeTimersDueSql = (queue, secondsAgo = 0) => `update queen.log_timers set visible_at = now() - interval '${secondsAgo} s' where ${ofQueue(queue)}`;
export const makeTimersDue = (instance, queue, secondsAgo) => instance.psql(makeTimersDueSql(queue, secondsAgo));

/* Fires due timers as a keeper does. */
export const fireTimersSql = (limit) => `select from queen.log_timers_fire_v2(${limit}, p_ahead_ms => null)`;
export const fireTimers = (instance, limit = 100) => instance.psql(fireTimersSql(limit));

/* Acts as another host's keeper until the queue has no timers. Resolves to how many it fired. */
export async function fireAllTimers(instance, queue) {
    let total = 0;
    while (await timerCount(instance, queue) > 0) {
        total += Number(await instance.psql('select pg_sleep(0.01); select coalesce(max(fired), 0) from queen.log_timers_fire_v2(3, p_ahead_ms => null) where queue is null'));
    }
    return total;
}

/* Copies the queue's only timer. The copies are due. */
export const copyTimer = (instance, queue, count) => instance.psql(`insert into queen.log_timers
    select (jsonb_populate_record(t, jsonb_build_object('timer_key', n, 'visible_at', now()))).*
    from queen.log_timers t, generate_series(1, ${count}) n where ${ofQueue(queue)}`);

/* Every attempt to fire the queue's timers will fail. */
export const damageTimers = (instance, queue) => instance.psql(`update queen.log_timers set hash = 'x' where ${ofQueue(queue)}`);

/** Makes a queue's timers look like those that a release before 2.0.0 has stored. */
export const forgetTimerOwners = (instance, queue) => instance.psql(`update queen.log_timers set owner = null where ${ofQueue(queue)}`);

/** A statement for hold(). */
export const lockTimersSql = (queue) => `select from queen.log_timers where ${ofQueue(queue)} for update`;
