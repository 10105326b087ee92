-- log_retention_cut_v1: deletes the oldest segments of one partition, as far as the rules allow.
--
-- Parameters: p_partition_id    the partition
--             p_before          every segment older than this goes; NULL = none by this rule
--             p_completed_before  older than this, a segment goes when every group has consumed it; NULL = none
--             p_max_segments    at most
-- Returns:    segments and messages deleted; 0 also when somebody else holds the partition
-- Algorithm:  log_retention_end_v1 looks without a lock first: pushes wait for nothing when there is nothing
--             to delete. log_start moves behind what went, oldest_live_at to the first segment left. Cursors
--             do not move: a pop steps over the gap. Where somebody else deleted all segments,
--             oldest_live_at is cleared, or the partition would be found due for ever.
-- Tables:     log_segments (delete), log_partitions (update), those of log_retention_cursors_v1, job_records_add_v1 and jobs_delete_v1
-- Locks:      the partition's row in log_partitions FOR NO KEY UPDATE SKIP LOCKED, then those of
--             filter_copies_hold_v1, log_retention_cursors_v1 and jobs_delete_v1.
create or replace function queen.log_retention_cut_v1(p_partition_id uuid, p_before timestamptz,
                                                      p_completed_before timestamptz, p_max_segments int,
                                                      out segments bigint, out messages bigint)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    v_end bigint;
    v_last_deleted_at timestamptz;
begin
    segments := 0;
    messages := 0;
    if queen.log_retention_end_v1(p_partition_id, p_before, p_completed_before, p_max_segments) is null
       and exists (select from queen.log_segments s where s.partition_id = p_partition_id) then
        return;
    end if;
    if queen.log_partitions_lock_v1(array[p_partition_id], false) = '{}'
       or not queen.filter_copies_hold_v1(p_partition_id) then
        return;
    end if;
    v_end := queen.log_retention_end_v1(p_partition_id, p_before, p_completed_before, p_max_segments);
    if v_end is null then
        update queen.log_partitions p
        set oldest_live_at = null
        where p.ctid = (select r.place from queen.log_partition_row_v1(p_partition_id) as r)
          and not exists (select from queen.log_segments s where s.partition_id = p.id);
        return;
    end if;
    perform queen.log_retention_cursors_v1(p_partition_id, v_end, p_before is not null);
    perform queen.flow_offsets_settle_v1(p.id, array[p.log_start], array[v_end])
    from queen.log_partition_v1(p_partition_id) as p
    where starts_with(queen.partition_label_v1(p.name), 'Default'); -- its queue may no longer be a job queue
    if queen.job_partition_is_v1(p_partition_id) then
        perform queen.job_records_add_v1(c.group_id, p.id, p.log_start, v_end)
        from queen.log_partition_v1(p_partition_id) as p, queen.log_cursors_v1(row(p.*)) as c
        where (c.cursor).committed is not null;
    end if;
    perform queen.jobs_delete_v1(c.group_id, p.id, p.log_start, v_end, false)
    from queen.log_partition_v1(p_partition_id) as p, queen.log_cursors_v1(row(p.*)) as c
    where (c.cursor).committed is not null;
    with gone as (
        delete from queen.log_segments s
        where s.partition_id = p_partition_id and s.base_offset <= v_end and queen.storage_pace_v1(length(s.blob))
        returning s.end_offset - s.base_offset + 1 as frames, s.created_at
    )
    select count(*), sum(g.frames), max(g.created_at)
    into segments, messages, v_last_deleted_at
    from gone g;
    update queen.log_partitions p
    set log_start = v_end + 1,
        last_deleted_at = v_last_deleted_at,
        oldest_live_at = (select s.created_at from queen.log_segments s
                          where s.partition_id = p_partition_id order by s.base_offset limit 1)
    where p.ctid = (select r.place from queen.log_partition_row_v1(p_partition_id) as r);
end
$$;
