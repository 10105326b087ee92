-- group_seek_target_v1: the committed offset that a seek gives a cursor of a partition.
--
-- Parameters: p_partition; p_moment  NULL = the end
--             p_offset  the next offset to receive, which replaces p_moment
-- Tables:     log_segments (read)
create or replace function queen.group_seek_target_v1(
    p_partition queen.log_partitions, p_moment timestamptz, p_offset bigint
)
returns bigint
language sql
as $$
    select case
        when p_offset is not null then queen.cursor_at_offset_v1(p_partition, p_offset)
        when p_moment is null or p_partition.last_created_at < p_moment then p_partition.last_offset
        when p_partition.oldest_live_at >= p_moment then p_partition.log_start - 1
        else queen.log_offset_at_v1(p_partition.id, p_moment)
    end;
$$;
