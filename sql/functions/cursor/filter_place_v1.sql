-- filter_place_v1: the consumer group that holds a filtered group's place in its source.
create or replace function queen.filter_place_v1(p_group text)
returns text
language sql immutable
as $$
    select queen.filter_place_prefix_v1() || p_group;
$$;
