-- why_spared_v1: whether retentionKeepLast spares all that a group has not finished in a partition.
-- The group then keeps retention from nothing there.
--
-- Parameters: p_head  the cursor's first unread offset; NULL = it has only open rows
-- Tables:     log_partitions, log_jobs (read)
-- Locks:      none
create or replace function queen.why_spared_v1(
    p_partition_id uuid, p_group_id bigint, p_head bigint, p_keep_last int
)
returns boolean
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
begin
    return not exists (
        select
        from queen.log_partition_v1(p_partition_id) as part
        left join lateral (
            select job."offset"
            from queen.log_jobs job
            where job.group_id = p_group_id
              and job.partition_id = p_partition_id
              and job."offset" >= part.log_start
              and (job.due_at < 'infinity' and job.blob is null) is true
            order by job."offset"
            limit 1
        ) as first_open on true
        where least(p_head, first_open."offset") + p_keep_last <= part.last_offset
          and part.log_start + p_keep_last <= part.last_offset
    );
end
$$;
