-- job_group_is_ordered_v1: whether a group reads a job partition in order. Never NULL.
--
-- Parameters: p_conflates  the policy of its subscription. The libraries name the group of a stream query streams.<query>.
create or replace function queen.job_group_is_ordered_v1(p_group text, p_conflates boolean)
returns boolean
language sql immutable
as $$
    select (p_conflates or starts_with(p_group, 'streams.')) is true;
$$;
