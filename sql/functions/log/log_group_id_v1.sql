-- log_group_id_v1: a group's id in a queue. Its cursors are those whose epoch is not below it.
--
-- Returns:    NULL = no such group
-- Tables:     log_groups (read)
-- Locks:      none
create or replace function queen.log_group_id_v1(p_queue_id uuid, p_group text)
returns bigint
language plpgsql stable
as $$
begin
    return (
        select g.id
        from queen.log_groups g
        where g.queue_id = p_queue_id and g.consumer_group = p_group
    );
end
$$;
