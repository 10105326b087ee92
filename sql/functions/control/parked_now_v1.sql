-- parked_now_v1: the long polls that wait on each queue, as the workers of all hosts last counted
-- them.
--
-- Algorithm:  a worker with polls writes a row in the first seconds of each minute. One that has
--             not is taken to be gone.
-- Tables:     parked_minute (read)
-- Locks:      none
create or replace function queen.parked_now_v1()
returns table (queue_id uuid, polls bigint)
language sql stable
as $$
    select e.key::uuid, sum(e.value::int)
    from (
             select distinct on (m.host, m.worker) m.latest
             from queen.parked_minute m
             where m.minute between date_trunc('minute', now() - interval '15 seconds') and now()
             order by m.host, m.worker, m.minute desc
         ) as w,
         jsonb_each(w.latest) as e
    group by e.key;
$$;
