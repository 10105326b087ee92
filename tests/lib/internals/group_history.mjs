// What the keeper and the workers record of a group in the background.
import { literal } from './sql.mjs';

/* As a worker of another host reports the waiting polls of a group. */
export const reportParkedGroup = (instance, queue, group, polls, host = 'another host') => instance.psql(
    `select queen.parked_add_v1(${literal(host)}, 1, array[${literal(queue)}], array[${polls}], array[${literal(group)}], '{false}')`);

/* Gives a group a past. Each point is [minutes ago, lag, age of the oldest pending message in seconds]. */
export const addLagHistory = (instance, queue, group, points) => instance.psql(`
    with points as (
        select date_trunc('minute', now()) - (point ->> 0)::int * interval '1 minute' as minute, (point ->> 1)::bigint as lag, (point ->> 2)::int as age
        from json_array_elements(${literal(JSON.stringify(points))}) as point
    ), minutes as (
        insert into queen.group_lag_minutes select minute, minute, false from points on conflict do nothing
    )
    insert into queen.group_lag_periods
    select queen.log_group_id_v1(queues.id, ${literal(group)}), minute, minute + interval '1 minute', lag, minute - age * interval '1 second'
    from points, queen.queues
    where queues.name = ${literal(queue)}
    on conflict do nothing`);
