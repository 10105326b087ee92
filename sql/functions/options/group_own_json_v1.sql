-- group_own_json_v1: the member `ownOptions` of a report on a group; NULL if it has none.
create or replace function queen.group_own_json_v1(p_queue queen.queues, p_group text)
returns json
language sql stable
as $$
    select case
        when p_queue.group_overrides ? p_group
            then json_build_object(
                'ownOptions', queen.group_own_options_v1(p_queue.group_overrides -> p_group))
    end;
$$;
