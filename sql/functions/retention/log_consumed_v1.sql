-- log_consumed_v1: the offset up to which all groups have finished a partition's own messages.
--
-- Parameters: p_max_segments  it looks for open rows only in so many of the oldest segments
-- Returns:    -1 without a group of group_completes_v1
-- Tables:     log_partitions, log_segments, log_jobs, those of log_cursors_v1 (read)
-- Locks:      none
create or replace function queen.log_consumed_v1(p_partition_id uuid, p_max_segments int)
returns table (upto bigint)
language sql stable
as $$
    select case
        when bool_or(queen.group_completes_v1(reader.consumer_group))
            then coalesce(min(least(reader.committed, first_open."offset" - 1)), -1)
        else -1
    end
    from queen.log_partition_v1(p_partition_id) as part
    cross join lateral queen.log_cursors_v1(row(part.*)) as reader
    left join lateral (
        select job."offset"
        from queen.log_jobs job
        where (reader.cursor).jobs_floor is not null
          and job.group_id = reader.group_id
          and job.partition_id = part.id
          and (job.due_at < 'infinity' and job.blob is null) is true
          and job."offset" between part.log_start and (
              select max(oldest.end_offset)
              from (
                  select segment.end_offset
                  from queen.log_segments segment
                  where segment.partition_id = p_partition_id
                  order by segment.base_offset
                  limit p_max_segments
              ) as oldest
          )
        order by job."offset"
        limit 1
    ) as first_open on true;
$$;
