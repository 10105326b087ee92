-- why_removals_v1: what the removal of each group of a queue would skip and redeliver, as
-- group_delete_effect_v1.
--
-- Parameters: p_metadata  the subscription would be removed too
-- Returns:    exact  false: redelivered is an upper bound
-- Algorithm:  active partitions are read. A resting one is consumed to its end, so the totals say
--             how much comes again.
--             A group that restarts at a time is spared the older messages, and the resting
--             partitions that hold some are read for that, up to a limit.
-- Tables:     log_groups, consumer_groups_metadata, log_work, those of log_filled_v1,
--             queue_rest_v1 and group_delete_effect_v1 (read)
-- Locks:      none
create or replace function queen.why_removals_v1(p_queue_id uuid, p_metadata boolean)
returns table (consumer_group text, skipped bigint, redelivered bigint, exact boolean)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
#variable_conflict use_column
declare
    c_most constant int := 500;
    c_active constant uuid[] := array(select a.id from queen.log_active_v1(p_queue_id) as a);
    v_group record;
    v_older uuid[];
begin
    for v_group in
        select g as row,
               queen.group_restart_v1(m, p_metadata) as restart,
               case
                   when queen.group_conflates_v1(m) then r.all_filled - r.partitions_pending
                   else r.all_total - r.pending
               end as resting
        from (
            select x.*, max(x.total) over () as all_total, max(x.filled) over () as all_filled
            from queen.queue_rest_v1(p_queue_id) as x
        ) as r
        join queen.log_groups g on g.queue_id = p_queue_id and g.consumer_group = r.consumer_group
        left join queen.consumer_groups_metadata m
            on m.queue_id = p_queue_id and m.consumer_group = r.consumer_group
    loop
        consumer_group := (v_group.row).consumer_group;
        exact := true;
        select e.skipped, e.redelivered
        into skipped, redelivered
        from queen.group_delete_effect_v1(v_group.row, c_active, v_group.restart) as e;
        if v_group.restart < 'infinity' then
            redelivered := redelivered + v_group.resting;
        end if;
        if v_group.restart > 'epoch' and v_group.restart < 'infinity' then
            v_older := array(
                select k.id
                from queen.log_filled_v1() as k
                where k.queue_id = p_queue_id
                  and k.oldest_live_at < v_group.restart
                  and not exists (select from queen.log_work w where w.partition_id = k.id)
                order by k.oldest_live_at
                limit c_most + 1
            );
            redelivered :=
                redelivered
                    + (queen.group_delete_effect_v1(
                           v_group.row, v_older, v_group.restart)).redelivered
                    - (queen.group_delete_effect_v1(v_group.row, v_older, 'epoch')).redelivered;
            exact := cardinality(v_older) <= c_most and not (v_group.row).seeding;
        end if;
        return next;
    end loop;
end
$$;
