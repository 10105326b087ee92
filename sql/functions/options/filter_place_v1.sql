-- filter_place_v1: the consumer group that holds a filtered group's place in its source.
--
-- Algorithm:  app/worker/core/name.c has the same prefix.
create or replace function queen.filter_place_v1(p_group text)
returns text
language sql immutable
as $$
    select '__QUEEN_FILTER__:' || p_group;
$$;
