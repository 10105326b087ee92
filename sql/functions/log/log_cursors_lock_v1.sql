-- log_cursors_lock_v1: locks cursors and returns them, each once, in the order of locking.
--
-- Parameters: p_partition_ids, p_groups  aligned; cursors that do not exist are passed over
-- Tables:     log_consumers (read)
-- Locks:      log_consumers FOR UPDATE ascending by (partition_id, consumer_group)
create or replace function queen.log_cursors_lock_v1(p_partition_ids uuid[], p_groups text[])
returns setof queen.log_consumers
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
begin
    return query
    select c.*
    from (
        select distinct *
        from unnest(p_partition_ids, p_groups) as x (id, name)
        order by x.id, x.name
    ) as u
    cross join lateral (
        select *
        from queen.log_consumers x
        where x.partition_id = u.id and x.consumer_group = u.name
        order by x.generation desc
        limit 1
        for update
    ) as c;
end
$$;
