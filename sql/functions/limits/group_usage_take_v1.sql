-- group_usage_take_v1: takes the turn of a limited group, and counts its leases exactly.
--
-- Returns:    its usage, with only the partitions that hold a place now; NULL = it is not the
--             caller's turn. Nothing is stored.
-- Algorithm:  a renewal that began just before the expiry may still commit. So an expired lease
--             frees its place only once its cursor or row is locked here.
-- Tables:     those of group_usage_v1 and group_leases_v1 (read)
-- Locks, in order: those of group_usage_lock_v1, log_consumers and log_jobs FOR UPDATE SKIP LOCKED:
--             never waits.
create or replace function queen.group_usage_take_v1(p_queue queen.queues, p_group text)
returns queen.group_usage
language plpgsql
as $$
declare
    v_usage queen.group_usage;
    v_now timestamptz;
begin
    if not queen.group_usage_lock_v1(p_queue.id, p_group) then
        return null;
    end if;
    v_now := clock_timestamp();
    v_usage := queen.group_usage_v1(p_queue.id, p_group);
    if ((queen.options_in_force_v1(p_queue, p_group)).max_concurrency > 0) is not true then
        v_usage.leased := '{}';
        v_usage.counted_at := null;
        return v_usage;
    end if;
    v_usage.leased := array(
        select l.partition_id
        from queen.group_leases_v1(p_queue, v_usage, v_now) as l
        where case
                  when l.live then true
                  when queen.job_offset_v1(l.partition_id) is null
                      then not exists (
                          select
                          from queen.log_consumers x
                          where x.ctid = (
                                    select r.place
                                    from queen.log_cursor_row_v1(l.partition_id, p_group) as r
                                )
                            and not queen.lease_is_live_v1(x, v_now)
                          for update skip locked
                      )
                  else not exists (
                          select
                          from queen.log_jobs x
                          where x.group_id = (select queen.log_group_id_v1(p_queue.id, p_group))
                            and x.partition_id = queen.job_partition_v1(l.partition_id)
                            and x."offset" = queen.job_offset_v1(l.partition_id)
                            and (x.due_at < v_now) is true
                          for update skip locked
                      )
              end
    );
    if not queen.group_usage_is_complete_v1(p_queue, v_usage) then
        v_usage.counted_at := v_now;
    end if;
    return v_usage;
end
$$;
