-- job_group_is_ordered_v1: whether a group reads a job partition in order. Never NULL.
--
-- Parameters: p_marked  its subscription conflates, or it keeps_state. The libraries name the group
--                 of a stream query streams.<query>.
create or replace function queen.job_group_is_ordered_v1(p_group text, p_marked boolean)
returns boolean
language sql immutable
as $$
    select (p_marked or starts_with(p_group, 'streams.')) is true;
$$;
