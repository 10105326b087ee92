-- log_cursors_clear_v1: moves cursors behind cleared messages, and takes their leases away.
--
-- Parameters: p_partition_ids, p_groups  aligned
--             p_all  as for log_clear_v1. Otherwise a cursor that has passed the cleared messages
--                 is left alone.
-- Tables:     log_consumers (update), log_partitions, those of log_cleared_upto_v1 (read)
-- Locks:      log_consumers FOR UPDATE SKIP LOCKED: never waits
create or replace function queen.log_cursors_clear_v1(
    p_partition_ids uuid[], p_groups text[], p_all boolean
)
returns void
language plpgsql
as $$
declare
    v_now constant timestamptz := clock_timestamp();
begin
    update queen.log_consumers c
    set (batch_end, worker_id, lease_expires_at, lease_acquired_at, handoff_from, released_at,
         committed, batch_retry_count, attempt_offset, attempt_count, expiries)
            = (select * from queen.cursor_reset_v1(v_now, t.upto)),
        consumption = queen.cursor_consumption_v1(row(c.*), v_now),
        last_change = nextval('queen.log_cursor_changes'),
        (skips) = (select * from queen.cursor_skips_v1(row(c.*), t.upto)),
        last_error = null,
        shelved = queen.log_unshelve_v1(row(c.*))
    from unnest(p_partition_ids, p_groups) as u (id, name)
    cross join lateral (
        select case when p_all then p.last_offset else k.upto end as upto
        from queen.log_partition_v1(u.id) as p, queen.log_cleared_v1(p.queue_id, p.id) as k
        offset 0
    ) as t
    cross join lateral queen.log_cursor_row_v1(u.id, u.name) as r
    cross join lateral (
        select x.ctid as place
        from queen.log_consumers x
        where x.ctid = r.place and (p_all or x.committed < t.upto)
        for update skip locked
    ) as l
    where c.ctid = l.place;
end
$$;
