-- log_totals_add_v1: changes log_totals by the difference between two states of catalog rows.
--
-- Parameters: p_activity  rows of log_totals that carry only has_consumed and active_at
-- Tables:     log_totals (delete, insert)
-- Locks:      none; the caller has the turn (log_sweep_turn_v1)
create or replace function queen.log_totals_add_v1(
    p_before queen.log_catalog[], p_after queen.log_catalog[], p_activity queen.log_totals[]
)
returns void
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
begin
    with changes as materialized (
        select s.*
        from (
            select k as counted, -1 as sign
            from unnest(p_before) as k
            union all
            select k, 1
            from unnest(p_after) as k
        ) as c
        cross join unnest(0::bigint || (c.counted).group_ids) as g (id)
        cross join queen.log_share_v1(c.counted, g.id, c.sign) as s
        union all
        select *
        from unnest(p_activity)
    ), replaced as (
        delete from queen.log_totals t
        using (select distinct c.queue_id, c.group_id from changes c) as c
        where t.queue_id = c.queue_id
          and t.group_id = c.group_id
          and t.generation = (
              select n.generation from queen.log_totals_v1(c.queue_id, c.group_id) as n
          )
        returning t.*
    )
    insert into queen.log_totals
    select t.queue_id, t.group_id, max(t.generation) + 1, sum(t.partitions), sum(t.filled),
           sum(t.total), sum(t.pushed), sum(t.consumed), sum(t.dead), sum(t.settled), sum(t.unread),
           sum(t.unread_filled), bool_or(t.has_consumed), max(t.active_at)
    from (
        select *
        from changes
        union all
        select *
        from replaced
    ) as t
    group by t.queue_id, t.group_id
    having sum(t.partitions) > 0;
end
$$;
