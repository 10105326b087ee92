-- filter_origins_keep_v1: before copies are deleted, keeps the source's offsets of those that a
-- lease or a row with a segment of its own still refers to. It forgets all others.
--
-- Parameters: p_partition_id  of a hidden queue; p_end  the last offset to be deleted
-- Tables:     filter_origins (insert, delete), log_jobs (update), log_groups, those of
--             filter_origin_v1 (read)
-- Locks:      the group's cursor FOR UPDATE, and its rows; the caller holds the partition
create or replace function queen.filter_origins_keep_v1(p_partition_id uuid, p_end bigint)
returns void
language plpgsql
as $$
declare
    v_group record;
    v_cursor queen.log_consumers;
    v_leased int8range;
begin
    select member.id, member.consumer_group as name
    into v_group
    from queen.log_queue_of_v1(p_partition_id) as hidden,
         queen.log_group_v1(hidden.id, hidden.filter_group) as member;
    select *
    into v_cursor
    from queen.log_cursors_lock_v1(array[p_partition_id], array[v_group.name]);
    v_leased := case
        when v_cursor.batch_end > v_cursor.committed
            then int8range(
                greatest(v_cursor.committed + 1, v_cursor.attempt_offset), v_cursor.batch_end, '[]')
        else 'empty'
    end;

    -- Waiting replays move below zero, to stay in order with those that come later.
    with waiting as materialized (
        select job."offset", queen.filter_origin_v1(p_partition_id, job."offset") as origin
        from queen.log_jobs job
        where job.group_id = v_group.id
          and job.partition_id = p_partition_id
          and job."offset" between 0 and p_end
          and (job.blob is not null and job.leased_at is null) is true
    ), moved as (
        update queen.log_jobs job
        set "offset" = below
        from waiting, queen.filter_offset_without_copy_v1(waiting.origin) as below
        where job.group_id = v_group.id
          and job.partition_id = p_partition_id
          and job."offset" = waiting."offset"
          and below is not null
          and not exists (select from queen.job_row_v1(v_group.id, p_partition_id, below))
        returning below, waiting.origin
    )
    insert into queen.filter_origins (partition_id, "offset", source_offset)
    select p_partition_id, moved.below, moved.origin
    from moved
    on conflict
    do nothing;
    perform queen.retry_tallies_void_v1(v_group.id) where found;

    insert into queen.filter_origins (partition_id, "offset", source_offset)
    select p_partition_id, leased.off, origin
    from (
             select generate_series(lower(v_leased), least(upper(v_leased) - 1, p_end))
             union all
             select job."offset"
             from queen.jobs_leased_v1(v_cursor.worker_id) as job
             where job.partition_id = p_partition_id
         ) as leased (off),
         queen.filter_origin_v1(p_partition_id, leased.off) as origin
    where origin is not null
    on conflict
    do nothing;

    delete from queen.filter_origins kept
    where kept.partition_id = p_partition_id
      and not v_leased @> kept."offset"
      and (select true from queen.job_row_v1(v_group.id, p_partition_id, kept."offset")) is null;
end
$$;
