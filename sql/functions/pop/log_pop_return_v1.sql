-- log_pop_return_v1: takes back leases whose messages nobody was given.
--
-- Parameters: p_partition_ids, p_group  the cursors; p_worker  the lease id
-- Returns:    how many held it still
-- Algorithm:  as if they had never been leased: the delivery attempt does not count either. A lease holds batches or rows of log_jobs.
-- Tables:     log_consumers (update), those of job_lease_end_v1
-- Locks, in order: log_consumers FOR UPDATE ascending by partition_id, or those of job_lease_end_v1
create or replace function queen.log_pop_return_v1(p_partition_ids uuid[], p_group text, p_worker text)
returns bigint
language sql
set enable_seqscan = off set enable_bitmapscan = off
as $$
    with jobs as materialized (
        select queen.job_lease_end_v1(p_worker, 'returned') as rows
    ), held as materialized (
        select c.partition_id
        from queen.log_cursors_lock_v1(
            array(select u.id from unnest(p_partition_ids) as u (id), queen.log_cursor_v1(u.id, p_group) as x
                  where x.worker_id = p_worker),
            array_fill(p_group, array[coalesce(cardinality(p_partition_ids), 0)])) as c
        where c.worker_id = p_worker and (select j.rows from jobs j) = 0
    ), freed as (
        update queen.log_consumers c
        set (batch_end, worker_id, lease_expires_at, lease_acquired_at, handoff_from, released_at)
            = (select * from queen.cursor_unleased_v1(clock_timestamp())),
            consumption = queen.cursor_consumption_v1(row(c.*), clock_timestamp()),
            last_change = nextval('queen.log_cursor_changes'),
            attempt_offset = case when c.attempt_count > 1 then c.attempt_offset end,
            attempt_count = greatest(c.attempt_count - 1, 0),
            shelved = queen.log_unshelve_v1(row(c.*))
        from held h, queen.log_cursor_row_v1(h.partition_id, p_group) as r
        where c.ctid = r.place
        returning 1
    )
    select (select j.rows from jobs j) + count(*) from freed;
$$;
