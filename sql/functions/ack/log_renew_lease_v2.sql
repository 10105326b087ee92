-- log_renew_lease_v2: renews every live lease of one lease id that the caller's scope owns.
--
-- Parameters: p_worker lease id; p_seconds from now, at least 1
--             p_partition_ids  all partitions that the lease may hold; NULL = unknown
-- Returns:    how many rows; their earliest expiry, group and partition ids (16 bytes each), NULL when none
-- Algorithm:  GREATEST, so that renewing never shortens.
-- Tables:     log_consumers (update), those of log_leased_v1
-- Locks, in order: the rows FOR UPDATE ascending by (partition_id, consumer_group).
create or replace function queen.log_renew_lease_v2(p_worker text, p_seconds int, p_partition_ids uuid[] default null)
returns table (renewed int, expires_at timestamptz, consumer_group text, partition_ids bytea)
language plpgsql
set enable_seqscan = off
set enable_bitmapscan = off
set enable_hashjoin = off
set enable_mergejoin = off
set enable_memoize = off
set plan_cache_mode = force_generic_plan
set jit = off
as $$
#variable_conflict use_column
declare
    v_found constant record := queen.log_leased_v1(array[nullif(p_worker, '')], p_partition_ids);
    v_held queen.log_consumers[];
begin
    v_held := array(select c from queen.log_cursors_lock_v1(v_found.partition_ids, v_found.groups) as c
                    where queen.lease_is_held_v1(c, p_worker, clock_timestamp()));
    return query
    with moved as (
        update queen.log_consumers c
        set lease_expires_at = greatest(c.lease_expires_at,
                                        clock_timestamp() + make_interval(secs => greatest(p_seconds, 1)))
        from unnest(v_held) as h, queen.log_cursor_row_v1(h.partition_id, h.consumer_group) as r
        where c.ctid = r.place
        returning c.partition_id, c.consumer_group, c.lease_expires_at
    )
    select count(*)::int, min(m.lease_expires_at), min(m.consumer_group), string_agg(uuid_send(m.partition_id), '')
    from moved m;
end
$$;
