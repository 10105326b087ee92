-- job_letters_page_v1: job_places_v1 for dead jobs.
--
-- Parameters: p_only  partitions; NULL = any
-- Algorithm:  as in dlq_matching_v1, the order selects the index.
-- Tables:     log_dlq (read)
-- Locks:      none
create or replace function queen.job_letters_page_v1(
    p_group queen.log_groups, p_id uuid, p_number bigint, p_limit int, p_only uuid[]
)
returns table (id uuid, number bigint)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_custom_plan
set enable_sort = off set enable_incremental_sort = off
as $$
declare
    c_at constant timestamptz := coalesce(queen.job_time_v1(p_number), 'infinity');
begin
    return query
    select d.sort_id, queen.job_number_v1(d.failed_at)
    from queen.log_dlq d
    where d.consumer_group = any (array[p_group.consumer_group])
      and d.queue_id = p_group.queue_id
      and d.rewound_for is null
      and d.failed_at <= c_at
      and (d.failed_at < c_at or d.sort_id > p_id) is true
      and (d.partition_id = any (p_only)) is not false
    order by d.consumer_group, d.failed_at desc, d.sort_id
    limit p_limit;
end
$$;
