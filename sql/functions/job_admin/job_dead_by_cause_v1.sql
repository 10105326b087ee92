-- job_dead_by_cause_v1: counts a group's dead letters of one cause that are not rewound.
--
-- Returns:    how many of them have a payload, and how many have none
-- Algorithm:  as in dlq_matching_v1, the order selects the index. A cause has none.
-- Tables:     log_dlq (read)
-- Locks:      none
create or replace function queen.job_dead_by_cause_v1(
    p_group queen.log_groups, p_cause text, out replayable bigint, out unreadable bigint
)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_custom_plan
set enable_sort = off set enable_incremental_sort = off
as $$
begin
    select count(*) filter (where l.has_payload), count(*) filter (where not l.has_payload)
    into replayable, unreadable
    from (
        select d.payload is not null as has_payload
        from queen.log_dlq d
        where d.consumer_group = any (array[p_group.consumer_group])
          and d.queue_id = p_group.queue_id
          and d.rewound_for is null
          and queen.dlq_cause_v1(d.error) = p_cause
        order by d.consumer_group, d.failed_at desc, d.sort_id
        offset 0
    ) as l;
end
$$;
