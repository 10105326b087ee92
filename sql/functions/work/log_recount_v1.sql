-- log_recount_v1: has partitions counted again after a group's cursors in them were deleted.
--
-- Algorithm:  if they are many and the queue keeps a subscribed group, only the number of consumed messages
--             changes, and a walk counts it without making them all active at once.
-- Tables:     log_groups (read), log_walks (insert, update), those of log_work_add_v1
-- Locks:      the log_walks row
create or replace function queen.log_recount_v1(p_queue_id uuid, p_group_id bigint, p_partition_ids uuid[])
returns void
language plpgsql
as $$
begin
    if cardinality(p_partition_ids) > queen.log_seed_step_v1()
       and exists (select from queen.log_groups g
                   where g.queue_id = p_queue_id and g.id <> p_group_id and g.cursors_from is not null) then
        insert into queen.log_walks (queue_id, group_id) values (p_queue_id, 0)
        on conflict (queue_id, group_id) do update set next = '';
    else
        perform queen.log_work_add_v1(p_queue_id, 0, p_partition_ids);
    end if;
end
$$;
