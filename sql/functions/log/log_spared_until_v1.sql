-- log_spared_until_v1: how long retentionKeepLast spares a segment. It is not deleted whole while
-- it holds one of its partition's newest messages.
--
-- Parameters: p_end_offset  of the segment
-- Returns:    the offset whose push ends that; NULL if the segment is not spared
create or replace function queen.log_spared_until_v1(
    p_end_offset bigint, p_last_offset bigint, p_keep_last int
)
returns bigint
language sql immutable
as $$
    select case when p_end_offset + p_keep_last > p_last_offset then p_end_offset + p_keep_last end;
$$;
