-- queue_load_v1: partition_shown_load_v1, summed per queue. Only the active partitions are read.
--
-- Parameters: p_queue_ids
-- Returns:    a row per queue that has partitions; completed = neither pending nor dead-lettered
-- Tables:     queues, those of queue_idle_v1, partition_load_v2 and queue_filter_load_v1 (read)
-- Locks:      none
create or replace function queen.queue_load_v1(p_queue_ids uuid[])
returns table (queue_id uuid, partitions bigint, total bigint, pending bigint, processing bigint,
               completed bigint, dead bigint, consumed bigint, pushed bigint, open bigint)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
#variable_conflict use_column
begin
    return query
    select q.id, t.*
    from unnest(p_queue_ids) as q (id)
    cross join lateral queen.queue_dead_v1(q.id) as d
    cross join lateral (
        select sum(s.partitions)::bigint as partitions, sum(s.total)::bigint, sum(s.pending)::bigint, sum(s.processing)::bigint,
               greatest(sum(s.completed), 0)::bigint, sum(s.dead)::bigint, sum(s.consumed)::bigint, sum(s.pushed)::bigint, sum(s.open)::bigint
        from (select i.partitions, i.total, i.pending, 0 as processing, i.completed, i.dead, i.consumed, i.pushed, 0 as open
              from queen.queue_idle_v1(q.id) as i
              union all
              select 1, l.total, l.pending, l.processing, greatest(l.total - l.pending - l.dead, 0), l.dead, l.consumed, l.pushed, l.open
              from queen.log_active_v1(q.id) as a, queen.partition_load_v2(a.id, null, d.letters > 0) as l
              union all
              select 0, 0, f.pending, f.processing, f.completed, 0, f.consumed, 0, 0
              from queen.queue_filter_load_v1(q.id) as f
              where exists (select from queen.queues h where h.filter_of = q.id)) as s) as t
    where t.partitions > 0;
end
$$;
