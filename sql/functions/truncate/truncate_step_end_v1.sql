-- truncate_step_end_v1: the last offset of the whole segments that the next step deletes.
--
-- Parameters: p_step  most segments; fewer if they have 16 MiB together
-- Returns:    NULL if no segment ends before p_before
-- Tables:     log_segments (read)
-- Locks:      none
create or replace function queen.truncate_step_end_v1(
    p_partition queen.log_partitions, p_before bigint, p_step int
)
returns bigint
language sql stable
set enable_sort = off
as $$
    select max(oldest.end_offset)
    from (
        select segment.end_offset,
               sum(length(segment.blob))
                   over (order by segment.base_offset rows unbounded preceding)
                   - length(segment.blob) as bytes_before
        from queen.log_segments segment
        where segment.partition_id = p_partition.id
          and segment.base_offset between p_partition.log_start and p_before - 1
        order by segment.base_offset
        limit p_step
    ) as oldest
    where oldest.end_offset < p_before and oldest.bytes_before < 16 << 20;
$$;
