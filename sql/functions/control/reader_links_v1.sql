-- reader_links_v1: the rows of reader_links_seen_v1, each with the reader's progress.
--
-- Returns:    the columns from lag on are those of reader_progress_v1
-- Algorithm:  the detail of an obstacle may name a partition, so the caller must see the source.
-- Tables:     those of reader_links_seen_v1 and reader_progress_v1 (read)
-- Locks:      none
create or replace function queen.reader_links_v1(p_queue queen.queues)
returns table (
    is_source boolean,
    link queen.queue_sources,
    reader text,
    source text,
    condition text,
    partition_by text,
    filter_group text,
    lag bigint,
    oldest timestamptz,
    obstacle text,
    detail text
)
language plpgsql stable
rows 2
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
begin
    return query
    select seen.is_source, seen.link, seen.reader, seen.source, seen.condition, seen.partition_by,
           seen.filter_group, progress.lag, progress.oldest, progress.obstacle,
           case when seen.sees_source then progress.detail end
    from queen.reader_links_seen_v1(p_queue) with ordinality as seen
    cross join lateral queen.reader_progress_v1(seen.link) as progress
    order by seen.ordinality;
end
$$;
