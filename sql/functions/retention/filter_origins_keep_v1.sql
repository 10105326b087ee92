-- filter_origins_keep_v1: before copies are deleted, keeps the source's offsets of those that a
-- lease or a row with a segment of its own still refers to. It forgets all others.
--
-- Parameters: p_partition_id  of a hidden queue; p_end  the last offset to be deleted
-- Tables:     filter_origins (insert, delete), log_segments, log_jobs, log_groups (read)
-- Locks:      the group's cursor FOR UPDATE; the caller holds the partition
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
            then int8range(v_cursor.committed, v_cursor.batch_end, '(]')
        else 'empty'
    end;

    delete from queen.filter_origins kept
    where kept.partition_id = p_partition_id
      and not v_leased @> kept."offset"
      and (select true from queen.job_row_v1(v_group.id, p_partition_id, kept."offset")) is null;
    insert into queen.filter_origins (partition_id, "offset", source_offset)
    select p_partition_id, copy.off, copy.origin
    from queen.log_segments segment
    cross join lateral (
        select segment.base_offset + listed.place - 1 as off, listed.origin
        from unnest(segment.source_offsets) with ordinality as listed (origin, place)
    ) as copy
    where (v_cursor.jobs_floor is not null or not isempty(v_leased))
      and segment.partition_id = p_partition_id
      and segment.base_offset <= p_end
      and copy.off <= segment.end_offset
      and (v_leased @> copy.off
           or v_cursor.jobs_floor is not null
              and (
                  select job.blob is not null
                  from queen.job_row_v1(v_group.id, p_partition_id, copy.off) as job
              ))
    on conflict
    do nothing;
end
$$;
