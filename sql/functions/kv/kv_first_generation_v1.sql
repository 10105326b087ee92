-- kv_first_generation_v1: the generation in which every key is inserted, so that two inserts of a
-- key conflict.
--
-- Algorithm:  it is the highest, so that a look-up finds a new row before the old versions of a
--             swept one.
-- Tables:     none
-- Locks:      none
create or replace function queen.kv_first_generation_v1()
returns bigint
language sql immutable
as $$
    select 9223372036854775807;
$$;
