-- log_hash_gap_v1: the part of a range whose hashes a worker has to restore before it can be
-- searched.
--
-- Parameters: p_from, p_to  offsets, inclusive; the range may be empty or NULL
--             p_cursor      the range ends 128 MiB of messages from here, which is twice the
--                 largest pop
-- Returns:    {"partition","first","last"} for log_restore_read_v1; NULL = nothing is missing.
--             It spans at least 64 messages, so that one restore serves many small batches.
-- Tables:     those of log_old_segments_v1
-- Locks:      none; the caller's snapshot counts
create or replace function queen.log_hash_gap_v1(
    p_partition_id uuid, p_from bigint, p_to bigint, p_cursor bigint
)
returns jsonb
language plpgsql stable strict
as $$
begin
    if p_from > p_to
        or not exists (
            select
            from queen.log_old_segments_v1(p_partition_id, p_from, p_to) as s
            where not s.restored
        )
    then
        return null;
    end if;
    return (
        select jsonb_build_object(
            'partition', p_partition_id,
            'first', min(t.base_offset),
            'last', greatest(max(t.base_offset), min(t.base_offset) + 63))
        from (
            select s.base_offset, s.restored,
                   sum(queen.log_segment_size_v1(s.blob))
                       over (
                           order by greatest(s.base_offset - p_cursor, p_cursor - s.end_offset)
                           rows between unbounded preceding and 1 preceding) as before
            from queen.log_old_segments_v1(p_partition_id, p_from, p_to) as s
        ) as t
        where not t.restored and coalesce(t.before, 0) < 128 << 20
        having count(*) > 0
    );
end
$$;
