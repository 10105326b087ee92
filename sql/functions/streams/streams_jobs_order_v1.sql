-- streams_jobs_order_v1: lets one lease of jobs hold the whole cursor, whose group has just begun
-- to read in order.
--
-- Algorithm:  the cursor is leased as for a retry, until that lease has no job left. The jobs of
--             other leases are delivered again.
-- Tables:     log_consumers, log_jobs (update), those of job_cursor_settle_v1
-- Locks, in order: the cursor FOR UPDATE, its running rows
create or replace function queen.streams_jobs_order_v1(
    p_partition_id uuid, p_group text, p_group_id bigint, p_lease text
)
returns void
language plpgsql
as $$
declare
    c_now constant timestamptz := clock_timestamp();
    c_seconds constant int := (
        select ceil(extract(epoch from max(j.due_at) - c_now))
        from queen.jobs_leased_v1(p_lease) as j
    );
begin
    perform from queen.log_cursors_lock_v1(array[p_partition_id], array[p_group]);
    update queen.log_jobs j
    set due_at = c_now
    where j.group_id = p_group_id
      and j.partition_id = p_partition_id
      and queen.job_state_v1(j, c_now) = 'running'
      and j.worker_id <> p_lease;
    update queen.log_consumers c
    set (batch_end, worker_id, lease_expires_at, lease_acquired_at, handoff_from, released_at,
         committed, batch_retry_count, attempt_offset, attempt_count, total_consumed,
         lease_conflated, sizing, expiries_since_late_ack)
            = (select * from queen.cursor_leased_v1(c, c_now, p_lease, c_seconds, -1, c.committed)),
        last_change = nextval('queen.log_cursor_changes'),
        shelved = queen.log_unshelve_v1(row(c.*))
    where c_seconds > 0
      and c.ctid = (select r.place from queen.log_cursor_row_v1(p_partition_id, p_group) as r);
    perform queen.job_cursor_settle_v1(p_partition_id, p_group, p_group_id, c_now);
end
$$;
