-- queue_room_look_v1: maxSize: which of many waiting requests do not fit now. It reserves nothing.
--
-- Parameters: as of queue_demands_v1; requests are served in the order of their numbers
-- Returns:    a row for each request that does not fit, with a queue that lacks the room.
--             refused: it does not fit by itself. Otherwise it does not fit behind the earlier
--             requests, which may still turn out to store nothing.
-- Tables:     those of queue_demands_v1 and queue_size_v1
-- Locks:      those of queue_size_v1
create or replace function queen.queue_room_look_v1(
    p_queues text[], p_counts int[], p_requests int[], p_acked uuid[], p_acked_by int[]
)
returns table (
    request int, refused boolean, queue text, max_size bigint, pending bigint, pushed bigint
)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
#variable_conflict use_column
begin
    return query
    with demands as materialized (
        select * from queen.queue_demands_v1(p_queues, p_counts, p_requests, p_acked, p_acked_by)
    ), sizes as materialized (
        select d.queue_id,
               queen.queue_size_v1(d.queue_id, d.max_size - sum(d.pushed)::bigint) as pending
        from demands d
        group by d.queue_id, d.max_size
    ), loaded as (
        select d.*, s.pending
        from demands d
        join sizes s using (queue_id)
    ), alone as (
        select l.*,
               bool_or(l.pending + l.pushed > l.max_size) over (partition by l.request) as refused
        from loaded l
    ), together as (
        select a.*,
               sum(a.pushed) filter (where not a.refused)
                   over (partition by a.queue_id order by a.request) as wanted
        from alone a
    )
    select distinct on (t.request) t.request, t.refused, queen.name_plain_v1(t.queue), t.max_size,
                    t.pending, t.pushed
    from together t
    where t.pending + case when t.refused then t.pushed else t.wanted end > t.max_size
    order by t.request, t.pushed > t.max_size desc;
end
$$;
