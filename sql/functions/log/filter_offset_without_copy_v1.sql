-- filter_offset_without_copy_v1: the offset in a hidden queue of a replay whose message has no
-- copy. It is below zero, so it lies behind every cursor, and it keeps the order of the originals.
create or replace function queen.filter_offset_without_copy_v1(p_source_offset bigint)
returns bigint
language sql immutable
as $$
    select p_source_offset - (1::bigint << 62);
$$;
