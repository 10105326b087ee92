-- log_work_add_v1: lists cursors that were made, moved back or leased without a push, and their
-- partitions.
--
-- Parameters: p_group_id  0 lists only the partitions
--             p_adds_pending  false: the caller knows that no further message becomes pending
-- Algorithm:  it does not look for existing rows, which log_settle_v1 may be deleting. So it needs
--             no lock.
-- Tables:     log_work, log_wakeups (insert), that of queue_size_forget_v1
-- Locks:      that of log_work_hold_v1
create or replace function queen.log_work_add_v1(
    p_queue_id uuid, p_group_id bigint, p_partition_ids uuid[], p_adds_pending boolean default true
)
returns void
language plpgsql strict
as $$
begin
    perform queen.log_work_hold_v1();
    insert into queen.log_work (queue_id, group_id, partition_id)
    select p_queue_id, g.id, u.id
    from unnest(p_partition_ids) as u (id),
         (
             select 0
             union
             select p_group_id
         ) as g (id);
    if p_group_id <> 0 then
        if p_adds_pending then
            perform queen.queue_size_forget_v1(p_queue_id);
        end if;
        insert into queen.log_wakeups (queue_id, group_id)
        select p_queue_id, p_group_id
        where p_partition_ids <> '{}';
    end if;
end
$$;
