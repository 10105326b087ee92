-- log_renew_lease_v2: renews every live lease of one lease id that the caller's scope owns.
--
-- Parameters: p_worker lease id; p_seconds from now, at least 1
--             p_partition_ids  all partitions that the lease may hold; NULL = unknown
-- Returns:    how many rows; their earliest expiry, group and partition ids (16 bytes each), NULL when none
-- Algorithm:  GREATEST, so that renewing never shortens. Unknown partitions are found by a scan of log_consumers:
--             an index on worker_id would make every claim and ack a non-HOT update.
-- Tables:     log_consumers (update)
-- Locks, in order: the rows FOR UPDATE ascending by (partition_id, consumer_group).
create or replace function queen.log_renew_lease_v2(p_worker text, p_seconds int, p_partition_ids uuid[] default null)
returns table (renewed int, expires_at timestamptz, consumer_group text, partition_ids bytea)
language plpgsql
set enable_seqscan = off
set enable_hashjoin = off
set enable_mergejoin = off
set plan_cache_mode = force_generic_plan
set jit = off
as $$
#variable_conflict use_column
begin
    if p_partition_ids is null then
        p_partition_ids := array(select c.partition_id from queen.log_consumers c where c.worker_id = p_worker);
    end if;
    return query
    with held as materialized (
        select c.partition_id, c.consumer_group
        from queen.log_consumers c
        where c.partition_id = any (p_partition_ids)
          and queen.lease_is_held_v1(c, p_worker, clock_timestamp()) and p_worker <> ''
          and c.partition_id = queen.scope_partition_v1(c.partition_id)
        order by c.partition_id, c.consumer_group
        for update
    ), moved as (
        update queen.log_consumers c
        set lease_expires_at = greatest(c.lease_expires_at,
                                        clock_timestamp() + make_interval(secs => greatest(p_seconds, 1)))
        from held h
        where c.partition_id = h.partition_id and c.consumer_group = h.consumer_group
        returning c.partition_id, c.consumer_group, c.lease_expires_at
    )
    select count(*)::int, min(m.lease_expires_at), min(m.consumer_group), string_agg(uuid_send(m.partition_id), '')
    from moved m;
end
$$;
