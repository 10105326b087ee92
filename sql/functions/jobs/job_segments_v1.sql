-- job_segments_v1: log_segments_at_v1 for messages that become dead letters. A row of log_jobs may
-- have a segment of its own.
--
-- Parameters: aligned; p_ids  partitionIds as clients send them
-- Returns:    in the order of the parameters. blob is empty if it is that of the row before.
-- Tables:     log_catalog, log_groups, log_jobs, log_segments (read)
-- Locks:      none
create or replace function queen.job_segments_v1(p_ids uuid[], p_groups text[], p_offsets bigint[])
returns table (ordinal int, base_offset bigint, blob bytea)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
#variable_conflict use_column
begin
    return query
    select u.ord::int, coalesce(j."offset", s.base_offset),
           case
               when j.blob is not null then j.blob
               when lag(j.blob is null) over w
                   and (lag(k.id) over w, lag(s.base_offset) over w) = (k.id, s.base_offset)
                   then ''
               else s.blob
           end
    from unnest(p_ids, p_groups, p_offsets) with ordinality as u (id, name, off, ord)
    cross join lateral queen.log_catalog_v1(queen.job_partition_v1(u.id)) as k
    left join queen.log_groups g on g.queue_id = k.queue_id and g.consumer_group = u.name
    left join lateral queen.job_row_v1(g.id, k.id, u.off) as j
        on j.blob is not null and (j.leased_at is not null or queen.job_cursor_is_v1(k.id, u.name))
    left join lateral (
        select x.base_offset, x.end_offset, x.blob
        from queen.log_segments x
        where x.partition_id = k.id and x.base_offset <= u.off
        order by x.base_offset desc
        limit 1
    ) as s
        on s.end_offset >= u.off
    where coalesce(j."offset", s.base_offset) is not null
    window w as (order by u.ord);
end
$$;
