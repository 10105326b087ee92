-- group_is_filter_place_v1: whether a group has a name that filter_place_v1 gives.
create or replace function queen.group_is_filter_place_v1(p_group text)
returns boolean
language sql immutable
as $$
    select starts_with(p_group, queen.filter_place_prefix_v1());
$$;
