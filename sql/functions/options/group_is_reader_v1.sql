-- group_is_reader_v1: whether a group has a name that reader_group_v1 or filter_place_v1 gives.
create or replace function queen.group_is_reader_v1(p_group text)
returns boolean
language sql immutable
as $$
    select starts_with(p_group, '__QUEEN_READER__:');
$$;
