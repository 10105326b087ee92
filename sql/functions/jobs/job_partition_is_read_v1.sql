-- job_partition_is_read_v1: whether a group's pops must look at the queue's job partition.
--
-- Tables:     log_catalog, log_work (read)
-- Locks:      none
create or replace function queen.job_partition_is_read_v1(p_queue queen.queues, p_group_id bigint)
returns boolean
language plpgsql stable
as $$
begin
    return exists (
        select
        from queen.log_catalog_named_v1(p_queue.id, queen.job_partition_name_v1()) as k
        where queen.spread_in_effect_v1(p_queue.spread, p_queue.lease_scope) < 0
          or p_group_id = any (array(
                  select w.group_id from queen.log_work w where w.partition_id = k.id
              ))
    );
end
$$;
