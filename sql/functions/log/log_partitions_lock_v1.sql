-- log_partitions_lock_v1: locks partitions as a write does.
--
-- Parameters: p_wait  false: passes over those that another call holds or has just changed
-- Returns:    the ids of the locked ones, ascending
-- Tables:     log_partitions (read)
-- Locks:      log_partitions FOR NO KEY UPDATE ascending by id
create or replace function queen.log_partitions_lock_v1(p_ids uuid[], p_wait boolean)
returns uuid[]
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
begin
    if p_wait then
        return array(
            select p.id
            from (select x.id from unnest(p_ids) as x (id) order by x.id) as u
            cross join lateral (
                select x.id
                from queen.log_partitions x
                where x.id = u.id
                order by x.generation desc
                limit 1
                for no key update
            ) as p
        );
    end if;
    return array(
        select p.id
        from (select x.id from unnest(p_ids) as x (id) order by x.id) as u
        cross join lateral queen.log_partition_row_v1(u.id) as r
        cross join lateral (
            select x.id
            from queen.log_partitions x
            where x.ctid = r.place
            for no key update skip locked
        ) as p
    );
end
$$;
