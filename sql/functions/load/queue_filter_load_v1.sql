-- queue_filter_load_v1: what a queue's filtered groups add to the sums of partition_load_v2.
--
-- Returns:    one row. Callers skip it for a queue without such groups.
-- Tables:     queues, those of the functions called (read)
-- Locks:      none
create or replace function queen.queue_filter_load_v1(p_queue_id uuid)
returns table (
    pending bigint,
    processing bigint,
    ready bigint,
    retrying bigint,
    partitions_pending bigint,
    partitions_ready bigint,
    completed bigint,
    consumed bigint
)
language plpgsql stable
rows 1
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
begin
    return query
    select coalesce(sum(shown.pending - own.pending), 0)::bigint,
           coalesce(sum(shown.processing - own.processing), 0)::bigint,
           coalesce(sum(shown.ready - own.ready), 0)::bigint,
           coalesce(sum(shown.retrying - own.retrying), 0)::bigint,
           count(*) filter (where shown.pending > 0 and own.pending = 0),
           coalesce(sum(least(shown.ready, 1) - least(own.ready, 1)), 0)::bigint,
           coalesce(
               sum(greatest(own.total - own.dead - shown.pending, 0)
                   - greatest(own.total - own.dead - own.pending, 0)),
               0)::bigint,
           (
               select coalesce(sum(load.consumed), 0)::bigint
               from queen.queue_load_v1(
                   array(select id from queen.queues where queues.filter_of = p_queue_id)) as load
           )
    from queen.queues,
         queen.filter_active_v1(p_queue_id) as active,
         queen.partition_load_v2(active.id) as own,
         queen.partition_shown_load_v1(active.id, queues, null, false) as shown
    where queues.id = p_queue_id;
end
$$;
