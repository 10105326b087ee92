-- jobs_seek_v1: what a move of a cursor does to its rows. Call it before the move.
--
-- Parameters: p_target  the new committed offset; NULL = the end, which deletes all open ones
-- Algorithm:  the cursor will deliver what lies ahead of the target, so those rows go. A job that
--             somebody has cancelled stays so, but an ordered cursor cannot pass one. Retries
--             behind the target stay, and so do replays of deleted messages.
--             One that shares the cursor's lease loses that with the cursor.
--             A search shows the last of the dropped ones as skipped (cursor_skips_v1).
-- Tables:     log_jobs (update, delete), log_consumers (update), log_partitions (read), those of
--             job_cursor_settle_v1
-- Locks:      log_jobs ascending by offset; the caller holds the cursor
create or replace function queen.jobs_seek_v1(
    p_cursor queen.log_consumers, p_group_id bigint, p_target bigint
)
returns void
language plpgsql
as $$
begin
    if p_target is null then
        update queen.log_consumers c
        set skips = (
            select range_agg(kept.r)
            from (
                select r
                from unnest(coalesce(c.skips, '{}') + d.offsets) as r
                order by r desc
                limit 8
            ) as kept
        )
        from (
            select range_agg(int8range(j."offset", j."offset", '[]')) as offsets
            from queen.jobs_in_state_v1(
                p_group_id, p_cursor.partition_id, p_cursor.jobs_floor, null) as j
        ) as d
        where c.partition_id = p_cursor.partition_id
          and c.consumer_group = p_cursor.consumer_group
          and c.generation = p_cursor.generation
          and d.offsets is not null;
        perform queen.jobs_delete_v1(p_group_id, p_cursor.partition_id, p_cancelled => false);
        return;
    end if;
    if queen.lease_is_retry_v1(p_cursor) then
        perform queen.job_leases_expire_v1(p_cursor, p_group_id, false);
    end if;
    perform queen.retry_tallies_void_v1(p_group_id) where p_target < p_cursor.committed;
    delete from queen.log_jobs j
    where j.group_id = p_group_id
      and j.partition_id = p_cursor.partition_id
      and j."offset" <= p_cursor.committed
      and j."offset" >= (
          select greatest(p_target + 1, p.log_start)
          from queen.log_partition_v1(p_cursor.partition_id) as p
      )
      and not (queen.job_is_withdrawn_v1(j)
               and (select queen.job_cursor_is_v1(p_cursor.partition_id, p_cursor.consumer_group)));
end
$$;
