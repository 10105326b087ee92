-- queue_pushed_v1: how many messages were pushed to the partitions that a queue has now. Always one
-- row.
--
-- Algorithm:  log_totals, and for each active partition what its row of the catalog has not counted
--             yet.
-- Tables:     log_totals, log_partitions, log_catalog, those of log_active_v1 (read)
-- Locks:      none
create or replace function queen.queue_pushed_v1(p_queue_id uuid)
returns table (pushed bigint)
language sql stable
as $$
    select coalesce((select t.pushed from queen.log_totals_v1(p_queue_id, 0) as t), 0)
        + coalesce(
            sum(
                p.last_offset + 1 - coalesce(p.first_offset, 0)
                    - case when k.group_ids is null then 0 else k.pushed end),
            0)::bigint
    from queen.log_active_v1(p_queue_id) as a,
         queen.log_partition_v1(a.id) as p,
         queen.log_catalog_v1(a.id) as k;
$$;
