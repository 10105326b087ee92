-- reader_lags_v1: whether a reading queue may have yet to judge a message of an earlier epoch.
--
-- Parameters: p_epoch  NULL = any message counts
-- Algorithm:  until the group is seeded, its list lacks some partitions, so the answer is true.
-- Tables:     log_groups, log_segments, those of log_listed_v1, cursor_lag_v1 and log_head_v1
--             (read)
-- Locks:      none
create or replace function queen.reader_lags_v1(p_link queen.queue_sources, p_epoch bigint)
returns boolean
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    v_place queen.log_groups;
begin
    select * into v_place from queen.log_groups where log_groups.id = p_link.group_id;
    return v_place.seeding is true or exists (
        select
        from queen.log_listed_v1(p_link.source_id, p_link.group_id) as work
        cross join lateral queen.cursor_lag_v1(work.partition_id, v_place.consumer_group) as backlog
        cross join lateral queen.log_head_v1(work.partition_id, backlog.head) as head
        cross join lateral (
            select segment.epoch
            from queen.log_segments segment
            where segment.partition_id = work.partition_id
              and segment.base_offset = head.base_offset
            limit 1
        ) as oldest
        where backlog.lag > 0 and (p_epoch is null or oldest.epoch < p_epoch)
    );
end
$$;
