-- retry_prefix_v1: how the names of a group's retry partitions and the keys of its retry timers begin.
create or replace function queen.retry_prefix_v1(p_group_id bigint)
returns text
language sql immutable
as $$
    select '__RETRY_' || p_group_id::text || '__';
$$;
