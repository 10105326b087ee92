-- log_renew_acked_v1: renews, in all their partitions, the leases under which acks have just made
-- progress.
--
-- Parameters: aligned: the cursor of each ack whose sizing.renew_at had passed, and its lease id.
--             NULL = none; the function is then not entered.
-- Returns:    true
-- Algorithm:  the caller holds cursors already, so it must not wait for others. Whoever holds a
--             cursor of a live lease is acking or renewing it.
-- Tables:     log_consumers (update), lease_partitions (read)
-- Locks:      log_consumers FOR NO KEY UPDATE SKIP LOCKED: never waits.
create or replace function queen.log_renew_acked_v1(
    p_partition_ids uuid[], p_groups text[], p_workers text[]
)
returns boolean
language plpgsql strict
as $$
declare
    v_now constant timestamptz := clock_timestamp();
begin
    update queen.log_consumers c
    set sizing.renew_at = held.renew_at,
        lease_expires_at = greatest(
            c.lease_expires_at, held.renew_at + make_interval(secs => (c.sizing).seconds))
    from (
        select a.consumer_group, a.worker, array_agg(a.id) as ids
        from unnest(p_partition_ids, p_groups, p_workers) as a (id, consumer_group, worker)
        group by a.consumer_group, a.worker
    ) as u
    left join queen.lease_partitions l on l.worker_id = u.worker
    cross join lateral (select distinct unnest(l.partition_ids || u.ids)) as p (id)
    cross join lateral (
        select x.ctid as place, queen.lease_renew_at_v1(v_now, (x.sizing).seconds) as renew_at
        from queen.log_consumers x
        where x.ctid = (select r.place from queen.log_cursor_row_v1(p.id, u.consumer_group) as r)
          and queen.lease_is_held_v1(x, u.worker, v_now)
          and (x.sizing).renew_at < v_now
        for no key update skip locked
    ) as held
    where c.ctid = held.place;
    return true;
end
$$;
