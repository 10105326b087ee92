-- jobs_move_v1: what a cursor's rows add to the counts of group_move_v1.
--
-- Parameters: p_to     the new committed offset
--             p_drops  all open rows go, as in a seek to the end or the removal of the group; otherwise those of jobs_seek_v1
-- Returns:    leases  the running rows that go
-- Algorithm:  a message is skipped if it is pending only before the move, and redelivered if it is pending only after it.
-- Tables:     those of jobs_counted_v1 (read)
-- Locks:      none
create or replace function queen.jobs_move_v1(p_partition queen.log_partitions, p_cursor queen.log_consumers, p_group_id bigint,
                                              p_to bigint, p_drops boolean, out skipped bigint, out redelivered bigint,
                                              out leases bigint)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_sort = off
as $$
declare
    c_from constant bigint := greatest(p_cursor.committed, p_partition.log_start - 1);
    c_to constant bigint := greatest(p_to, p_partition.log_start - 1);
begin
    select coalesce(sum((m.open and p_drops and not m.after)::int - (m.before and not m.after)::int), 0),
           coalesce(sum((not m.open and p_drops and m.after)::int - (m.after and not m.before)::int), 0),
           count(*) filter (where m.running and (p_drops or (m.after and not m.before)))
    into skipped, redelivered, leases
    from (select j.due_at < 'infinity' as open, j."offset" > c_from as before, j."offset" > c_to as after,
                 queen.job_state_v1(j, statement_timestamp()) = 'running' as running
          from queen.jobs_counted_v1(p_group_id, p_partition.id, p_cursor.jobs_floor, least(c_from, c_to) + 1) as j
          where j.due_at < 'infinity' or j."offset" > c_from
             or (queen.job_is_withdrawn_v1(j) and (select queen.job_cursor_is_v1(p_partition.id, p_cursor.consumer_group)))) as m;
end
$$;
