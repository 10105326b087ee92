-- message_served_v1: the partition and offset at which a group's cursor has a message. It is the
-- reverse of message_shown_v1.
--
-- Returns:    NULLs if the group is filtered, and has no copy of the message
-- Tables:     queues, log_partitions, those of filter_copies_v1 (read)
-- Locks:      none
create or replace function queen.message_served_v1(
    p_group text, inout partition_id uuid, inout "offset" bigint
)
language plpgsql stable
as $$
declare
    c_shown_id constant uuid := partition_id;
    c_shown_offset constant bigint := "offset";
begin
    if (select p_group = any (queue.filtered_groups) from queen.log_queue_of_v1(c_shown_id) queue)
    then
        select copy.partition_id, copy."offset"
        into partition_id, "offset"
        from queen.filter_copies_v1(c_shown_id, c_shown_offset) as copy
        where copy.consumer_group = p_group;
    end if;
end
$$;
