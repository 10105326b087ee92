-- dlq_replay_step_v2: deletes dead letters and appends their messages to their partitions, or does
-- nothing.
--
-- Parameters: p_ids          the dead letters; those that are pushed come first, in the order of
--                 their copies
--             p_message_ids  of the copies
--             p_segments, p_blobs  the copies, as for log_allocate_v1
-- Returns:    false if one of the dead letters or partitions is gone, or if the copies of jobs
--             in flows do not come last; the caller then plans again
-- Raises:     as dlq_new_ids_check_v1
-- Algorithm:  deleting the rows in the same transaction stores each message once, so deduplication
--             is skipped.
--             The copies of jobs in flows come last, each as a segment of its own, and are held.
-- Tables:     log_dlq (delete); those of log_allocate_v1 and dlq_copies_add_v1
-- Locks, in order: those of dlq_flows_lock_v1, log_partitions FOR NO KEY UPDATE ascending by id,
--             the log_dlq rows, those of dlq_copies_add_v1
create or replace function queen.dlq_replay_step_v2(
    p_segments queen.segments,
    p_blobs bytea[],
    p_ids uuid[],
    p_message_ids uuid[]
)
returns boolean
language plpgsql
as $$
declare
    c_has_flow constant boolean := queen.dlq_flows_lock_v1(p_ids);
    c_targets constant uuid[] := p_segments.partition_ids;
    c_partition_ids constant uuid[] := array(select distinct unnest(c_targets));
    v_held uuid[];
    v_segments int := cardinality(p_segments.counts);
    v_partitions bigint;
    v_letters bigint;
    v_copies queen.dlq_copies[];
begin
    v_partitions := cardinality(queen.log_partitions_lock_v1(c_partition_ids, true));
    perform
    from queen.log_dlq d
    where d.id = any (p_ids)
    order by d.id
    for update;
    get diagnostics v_letters = row_count;
    if v_partitions < cardinality(c_partition_ids) or v_letters < cardinality(p_ids) then
        return false;
    end if;
    perform queen.dlq_new_ids_check_v1(p_ids);
    if c_has_flow then
        v_held := array(
            select u.id
            from unnest(p_ids[:cardinality(p_message_ids)]) as u (id)
            where queen.dlq_is_held_v1(u.id, p_for_group => false)
        );
        v_segments := v_segments - cardinality(v_held);
        p_message_ids := trim_array(p_message_ids, cardinality(v_held));
        if v_held && p_ids[:cardinality(p_message_ids)]
            or v_segments < 0
            or 1 < any (p_segments.counts[v_segments + 1:])
        then
            return false;
        end if;
        perform queen.dlq_hold_v1(u.id, u.hash, u.blob, p_for_group => false)
        from unnest(v_held, p_segments.hashes[v_segments + 1:], p_blobs[v_segments + 1:])
            as u (id, hash, blob);
    end if;
    v_copies := array(
        select (d.partition_id,
                (select p.last_offset from queen.log_partition_v1(d.partition_id) as p)
                    + row_number() over (partition by d.partition_id order by u.place),
                queen.dlq_origin_v1(d.partition_id, d."offset"),
                d.id, u.message_id)::queen.dlq_copies
        from unnest(p_message_ids) with ordinality as u (message_id, place)
        cross join lateral (select * from queen.log_dlq e where e.id = p_ids[u.place] limit 1) as d
    );
    perform queen.dlq_delete_v1(p_ids, 'replayed');
    perform
    from queen.log_allocate_v1(
        queen.segments_by_id_v1(
            c_targets[:v_segments], p_segments.counts[:v_segments], p_segments.hashes[:v_segments]),
        p_blobs[:v_segments], null);
    perform queen.dlq_copies_add_v1(v_copies);
    return true;
end
$$;
