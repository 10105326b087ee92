-- filter_place_v1: the consumer group that holds a filtered group's place in its source.
--
-- Algorithm:  it has the prefix of reader_group_v1, so no client can pop or ack as it. The random
--             digits keep it apart from the places of reading queues. app/worker/core/name.c has
--             the same text.
create or replace function queen.filter_place_v1(p_group text)
returns text
language sql immutable
as $$
    select '__QUEEN_READER__:5f1c9e07b3d2:' || p_group;
$$;
