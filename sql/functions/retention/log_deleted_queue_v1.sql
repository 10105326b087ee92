-- log_deleted_queue_v1: one bounded step of deleting the partitions of a deleted queue.
--
-- Returns:    the partitions deleted; their messages are left to log_deleted_purge_v1
-- Tables:     log_deleted_partitions (insert), log_deleted_queues, log_totals, retired_partitions
--             (delete), queue_deletions (update), those of log_partitions_drop_v1
-- Locks, in order: log_partitions FOR NO KEY UPDATE ascending by id, those of
--             log_partitions_drop_v1
create or replace function queen.log_deleted_queue_v1(p_queue_id uuid)
returns uuid[]
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    c_step constant int := 250;
    c_retired_step constant int := 5000;
    c_page constant uuid[] := array(
        select k.id from queen.log_catalog_page_v1(p_queue_id, '', c_step) as k
    );
    c_ids constant uuid[] := queen.log_partitions_lock_v1(c_page, true);
    v_retired int;
begin
    update queen.queue_deletions d
    set messages = d.messages
        + (
            select coalesce(sum(p.last_offset + 1 - p.log_start), 0)
            from unnest(c_ids) as u (id), queen.log_partition_v1(u.id) as p
        )
    where d.queue_id = p_queue_id;
    perform queen.log_partitions_drop_v1(c_ids);
    insert into queen.log_deleted_partitions (partition_id) select unnest(c_ids);
    delete from queen.retired_partitions retired
    where retired.ctid = any (array(
        select listed.ctid
        from queen.retired_partitions listed
        where listed.queue_id = p_queue_id
        limit c_retired_step
    ));
    get diagnostics v_retired = row_count;
    if cardinality(c_page) < c_step and v_retired < c_retired_step then
        delete from queen.log_totals t where t.queue_id = p_queue_id;
        delete from queen.log_deleted_queues d where d.queue_id = p_queue_id;
    end if;
    return c_ids;
end
$$;
