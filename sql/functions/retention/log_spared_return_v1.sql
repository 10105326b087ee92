-- log_spared_return_v1: one bounded step of putting spared partitions back on retention's list,
-- because their queue's retentionKeepLast was lowered or removed (README.md).
--
-- Returns:    partitions put back
-- Algorithm:  it steps through the queues that have spared partitions, and reads only the rows with
--             a higher keep_last than their queue's.
-- Tables:     queues, log_spared (read), those of log_spared_end_v1
-- Locks, in order: log_partitions FOR NO KEY UPDATE SKIP LOCKED, their log_catalog rows
create or replace function queen.log_spared_return_v1(p_max_partitions int)
returns bigint
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off set enable_sort = off
as $$
declare
    v_ids uuid[];
begin
    v_ids := array(
        with recursive sparing (queue_id) as (
            (select spared.queue_id from queen.log_spared spared order by spared.queue_id limit 1)
            union all
            select (
                select spared.queue_id
                from queen.log_spared spared
                where spared.queue_id > sparing.queue_id
                order by spared.queue_id
                limit 1
            )
            from sparing
            where sparing.queue_id is not null
        )
        select outdated.partition_id
        from sparing
        cross join lateral (
            select spared.partition_id
            from queen.log_spared spared
            where spared.queue_id = sparing.queue_id
              and spared.keep_last > (
                  select coalesce(queue.retention_keep_last, 0)
                  from queen.queues queue
                  where queue.id = sparing.queue_id
              )
            order by spared.keep_last
            limit p_max_partitions
        ) as outdated
        limit p_max_partitions
    );
    if v_ids = '{}' then
        return 0;
    end if;

    return queen.log_spared_end_v1(queen.log_partitions_lock_v1(v_ids, false));
end
$$;
