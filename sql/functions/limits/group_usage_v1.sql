-- group_usage_v1: a group's row of group_usage, or an empty one of generation 0.
--
-- Tables:     group_usage (read)
-- Locks:      none
create or replace function queen.group_usage_v1(p_queue_id uuid, p_group text)
returns queen.group_usage
language plpgsql stable
as $$
begin
    return coalesce(
        (
            select u
            from queen.group_usage u
            where u.queue_id = p_queue_id and u.consumer_group = p_group
            order by u.generation desc
            limit 1
        ),
        row(p_queue_id, p_group, 0, '{}', null, '{}', '{}', 0, 0)::queen.group_usage);
end
$$;
