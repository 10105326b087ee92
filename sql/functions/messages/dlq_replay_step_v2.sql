-- dlq_replay_step_v2: deletes dead letters and appends their messages to their partitions, or does nothing.
--
-- Parameters: p_ids          the dead letters; those that are pushed come first, in the order of their copies
--             p_message_ids  of the copies
--             p_partition_ids, p_counts, p_hashes, p_blobs  the copies, as for log_allocate_v1
-- Returns:    false if one of the dead letters or partitions is gone; the caller then plans again
-- Algorithm:  deleting the rows in the same transaction stores each message once, so deduplication is skipped.
-- Tables:     log_dlq (delete); those of log_allocate_v1 and dlq_copies_add_v1
-- Locks, in order: log_partitions FOR NO KEY UPDATE ascending by id, the log_dlq rows, those of dlq_copies_add_v1
create or replace function queen.dlq_replay_step_v2(p_ids uuid[], p_message_ids uuid[], p_partition_ids uuid[],
                                                    p_counts int[], p_hashes bytea[], p_blobs bytea[])
returns boolean
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    v_partitions bigint;
    v_letters bigint;
    v_copies queen.dlq_copies[];
begin
    v_partitions := cardinality(queen.log_partitions_lock_v1(p_partition_ids, true));
    perform from queen.log_dlq d where d.id = any (p_ids) order by d.id for update;
    get diagnostics v_letters = row_count;
    if v_partitions < cardinality(p_partition_ids) or v_letters < cardinality(p_ids) then
        return false;
    end if;
    v_copies := array(
        select (d.partition_id,
                (select p.last_offset from queen.log_partition_v1(d.partition_id) as p)
                    + row_number() over (partition by d.partition_id order by u.place),
                queen.dlq_origin_v1(d.partition_id, d."offset"), d.id, u.message_id)::queen.dlq_copies
        from unnest(p_message_ids) with ordinality as u (message_id, place)
        cross join lateral (select * from queen.log_dlq e where e.id = p_ids[u.place] limit 1) as d);
    perform queen.dlq_delete_v1(p_ids, 'replayed');
    perform from queen.log_allocate_v1(p_partition_ids, p_counts, p_hashes, p_blobs, null);
    perform queen.dlq_copies_add_v1(v_copies);
    return true;
end
$$;
