-- queue_leases_v1: the running leases of a queue, one for each partition and group.
--
-- Tables:     those of log_active_v1 and cursor_lag_v1 (read)
-- Locks:      none
create or replace function queen.queue_leases_v1(p_queue_id uuid)
returns table (partition text, consumer_group text, messages bigint, acquired_at timestamptz, expires_at timestamptz)
language sql stable
as $$
    select l.partition, l.consumer_group, queen.delivery_size_v1(l.cursor, l.head), (l.cursor).lease_acquired_at, (l.cursor).lease_expires_at
    from queen.log_active_v1(p_queue_id) as a, queen.cursor_lag_v1(a.id) as l
    where queen.lease_is_live_v1(l.cursor, statement_timestamp()) and (l.cursor).batch_end >= l.head;
$$;
