-- group_overrides_v1: a group's overrides in group_options; NULL = it has none.
--
-- Tables:     group_options (read)
-- Locks:      none
create or replace function queen.group_overrides_v1(p_queue queen.queues, p_group text)
returns jsonb
language plpgsql stable
as $$
begin
    if p_queue.has_group_options is not true then
        return null;
    end if;
    return (
        select own.overrides
        from queen.group_options as own
        where own.queue_id = p_queue.id and own.consumer_group = p_group
    );
end
$$;
