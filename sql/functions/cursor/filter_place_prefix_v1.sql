-- filter_place_prefix_v1: what the name of a filtered group's place starts with.
--
-- Algorithm:  it has the prefix of reader_group_v1, so no client can pop or ack as it. The random
--             digits keep it apart from the places of reading queues. app/worker/core/name.c has
--             the same text.
create or replace function queen.filter_place_prefix_v1()
returns text
language sql immutable
as $$
    select '__QUEEN_READER__:5f1c9e07b3d2:';
$$;
