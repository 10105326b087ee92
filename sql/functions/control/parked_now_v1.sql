-- parked_now_v1: the long polls that wait on each queue, as the workers of all hosts last counted
-- them.
--
-- Tables:     those of parked_latest_v1 (read)
-- Locks:      none
create or replace function queen.parked_now_v1()
returns table (queue_id uuid, polls bigint)
language sql stable
as $$
    select e.key::uuid, sum(e.value::int)
    from queen.parked_latest_v1() as w, jsonb_each(w.latest) as e
    group by e.key;
$$;
