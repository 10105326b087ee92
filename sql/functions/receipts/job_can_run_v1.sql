-- job_can_run_v1: whether some group could still get the job at an offset, even if only after a
-- seek or a replay.
--
-- Algorithm:  it has one snapshot, so it sees a replay as its dead letter, its held job or its row.
-- Tables:     log_partitions, log_groups, log_jobs, log_dlq, flow_jobs, those of filter_copies_v1
--             (read)
-- Locks:      none
create or replace function queen.job_can_run_v1(p_partition_id uuid, p_offset bigint)
returns boolean
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_sort = off
as $$
declare
    v_partition record;
begin
    select p.queue_id, p_offset between p.log_start and p.last_offset as is_stored
    into v_partition
    from queen.log_partition_v1(p_partition_id) as p;
    if not found or v_partition.is_stored then
        return found;
    end if;
    return (
            select true
            from queen.log_dlq d -- only the index of offsets gives this order
            where d.partition_id = p_partition_id and d."offset" between p_offset and p_offset
            order by d."offset"
            limit 1
        ) is true
        or exists (
            select
            from queen.log_groups g
            where g.queue_id = v_partition.queue_id
              and coalesce(
                  (select true from queen.job_row_v1(g.id, p_partition_id, p_offset)),
                  (
                      select true
                      from queen.flow_jobs f
                      where f.replayed_for = g.id
                        and f.replay_offset = p_offset
                        and f.partition_id is null
                      limit 1
                  ))
        )
        or exists (
            select
            from queen.filter_copies_v1(p_partition_id, p_offset) as copy,
                 queen.log_catalog_v1(copy.partition_id) as copies,
                 queen.log_group_v1(copies.queue_id, copy.consumer_group) as member,
                 queen.job_row_v1(member.id, copy.partition_id, copy."offset")
        );
end
$$;
