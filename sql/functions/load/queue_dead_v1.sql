-- queue_dead_v1: the number of a queue's dead letters. Always one row.
--
-- Tables:     log_totals, those of log_listed_v1 (read)
-- Locks:      none
create or replace function queen.queue_dead_v1(p_queue_id uuid)
returns table (letters bigint)
language sql stable
as $$
    select coalesce(sum(t.dead), 0)::bigint
    from (
        select x.dead
        from queen.log_totals_v1(p_queue_id, 0) as x
        union all
        select x.dead
        from queen.log_listed_v1(p_queue_id, 0) as x
        where x.dead <> 0
    ) as t;
$$;
