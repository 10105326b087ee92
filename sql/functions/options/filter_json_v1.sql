-- filter_json_v1: the members that reports add to a filtered group.
--
-- Parameters: p_queue  the queue that serves the group
-- Returns:    NULL unless that is a hidden queue
create or replace function queen.filter_json_v1(p_queue queen.queues)
returns json
language sql stable
as $$
    select case
        when p_queue.filter_of is not null
            then json_build_object('filtered', true, 'where', coalesce(p_queue.reads_where, ''))
    end;
$$;
