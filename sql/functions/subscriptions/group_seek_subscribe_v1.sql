-- group_seek_subscribe_v1: subscribes the group of a seek, unless it is subscribed (README.md).
--
-- Parameters: p_moment  where a seek of the whole queue goes; NULL = the end, or only one partition
-- Returns:    the group's row, which is made if it is missing
-- Algorithm:  a new subscription wants everything, until log_group_register_v1 stores the choice of
--             the first pop. sought_from and epoch are the start that the mode `new` then gets.
-- Tables:     consumer_groups_metadata, log_groups (insert)
-- Locks, in order: the new subscription, as in a registration; the log_groups row FOR NO KEY
--             UPDATE. The caller holds the queue.
create or replace function queen.group_seek_subscribe_v1(
    p_queue_id uuid, p_group text, p_moment timestamptz
)
returns queen.log_groups
language plpgsql
as $$
declare
    v_group queen.log_groups;
begin
    loop -- again if the group was deleted between these statements
        insert into queen.consumer_groups_metadata (
            queue_id, consumer_group, subscription_mode, subscription_timestamp, conflation,
            sought_from, epoch)
        select p_queue_id, p_group, 'all', 'epoch', null, least(p_moment, clock_timestamp()),
               case when p_moment < clock_timestamp() then null else queen.log_epoch_begin_v1() end
        where not exists (select from queen.group_metadata_v1(p_queue_id, p_group))
        on conflict
        do nothing;

        insert into queen.log_groups (queue_id, consumer_group)
        values (p_queue_id, p_group)
        on conflict
        do nothing;
        select *
        into v_group
        from queen.log_groups sought
        where sought.queue_id = p_queue_id and sought.consumer_group = p_group
        for no key update;
        if found and exists (select from queen.group_metadata_v1(p_queue_id, p_group)) then
            perform queen.queue_size_forget_v1(p_queue_id); -- an absent group's lag may count now
            return v_group;
        end if;
    end loop;
end
$$;
