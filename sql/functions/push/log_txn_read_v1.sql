-- log_txn_read_v1: the hashes next to those that a host's dedup index knows of a partition.
--
-- Parameters: p_partition_id
--             p_from, p_upto, p_upto_at  the index's vouch (app/store/README.md).
--                      p_from NULL = what lies below is of no use
--             p_max    about so many hashes, at least one row
-- Returns:    above: they follow p_upto (else they end before p_from); hashes, in offset order; at: when the
--             last of them was created (else: what lies below them was created then or before). Without
--             hashes, nothing of the dedup window is left below. NULL: there is nothing to say, or the index
--             knows another log.
-- Algorithm:  first what follows, as every push has to search it; then backwards to the start of the window.
-- Tables:     log_partitions, queues, log_txns (read)
-- Locks:      none
create or replace function queen.log_txn_read_v1(p_partition_id uuid, p_from bigint, p_upto bigint,
                                                 p_upto_at timestamptz, p_max int,
                                                 out above boolean, out hashes bytea, out at timestamptz)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    v_since timestamptz;
    v_start bigint;
    v_first bigint;     -- of the window
    v_low bigint;
begin
    select clock_timestamp() - make_interval(secs => q.dedup_window_seconds), p.txns_start into v_since, v_start
    from queen.log_partition_v1(p_partition_id) as p join queen.queues q on q.id = p.queue_id
    where q.dedup_window_seconds > 0;
    if not found or not queen.log_txn_row_v1(p_partition_id, p_upto, p_upto_at) then
        return;
    end if;

    select string_agg(t.hashes, ''::bytea order by t.base_offset), max(t.created_at) into hashes, at
    from queen.log_txns t
    where t.partition_id = p_partition_id and t.base_offset > p_upto and t.base_offset <= p_upto + p_max;
    above := hashes is not null;
    if above or p_from is null then
        above := nullif(above, false);
        return;
    end if;

    hashes := '';
    at := v_since;
    v_first := queen.log_txn_since_v1(p_partition_id, v_start, p_from - 1, v_since);
    if v_first < p_from then
        select t.base_offset into v_low
        from queen.log_txns t
        where t.partition_id = p_partition_id and t.base_offset < p_from
        order by t.base_offset desc
        limit 1;
        select string_agg(t.hashes, ''::bytea order by t.base_offset), min(t.created_at) into hashes, at
        from queen.log_txns t
        where t.partition_id = p_partition_id and t.base_offset < p_from
          and t.base_offset >= greatest(v_first, least(v_low, p_from - p_max));
    end if;
end
$$;
