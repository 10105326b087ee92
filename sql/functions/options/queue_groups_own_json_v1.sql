-- queue_groups_own_json_v1: the member `groupOptions` of a report on a queue, which has the own
-- options of each group by its name; NULL if no group has any.
create or replace function queen.queue_groups_own_json_v1(p_queue queen.queues)
returns json
language plpgsql stable
as $$
begin
    return (
        select json_build_object(
            'groupOptions',
            json_object_agg(own.key, queen.group_own_options_v1(own.value) order by own.key))
        from jsonb_each(p_queue.group_overrides) as own
        where queen.group_is_visible_v1(own.key)
        having count(*) > 0
    );
end
$$;
