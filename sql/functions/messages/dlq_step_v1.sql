-- dlq_step_v1: one step of a bulk replay. It replays all the dead letters, or none.
--
-- Parameters: p_ids            the dead letters; those with a copy come first, in that order
--             p_retries        so many of the first are replayed only to their own group, each from
--                 a segment of its own. The other copies go to all groups.
--             p_message_ids, p_txns  of the copies
--             p_segments, p_blobs, p_partition_ids  their segments, and the partition of each
-- Returns:    false if one of the dead letters or partitions is gone; the caller then plans again
-- Algorithm:  a step with both kinds first takes the locks of both, to keep the lock order.
-- Tables:     those of dlq_retry_step_v1 and dlq_replay_step_v2
-- Locks, in order: those of dlq_flows_lock_v1 and dlq_cursors_lock_v1, the log_dlq rows,
--             and the remaining ones of those two functions
create or replace function queen.dlq_step_v1(
    p_segments queen.segments,
    p_blobs bytea[],
    p_ids uuid[],
    p_retries int,
    p_message_ids uuid[],
    p_txns bytea[],
    p_partition_ids uuid[]
)
returns boolean
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    c_retried constant uuid[] := p_ids[:p_retries];
    c_rest constant int := p_retries + 1;
    v_done boolean := true;
begin
    if p_retries > 0 and p_retries < cardinality(p_ids) then
        perform queen.dlq_flows_lock_v1(p_ids);
        perform queen.dlq_cursors_lock_v1(
            c_retried, array(select distinct unnest(p_partition_ids[c_rest:])));
        perform
        from queen.log_dlq d
        where d.id = any (p_ids)
        order by d.id
        for update;
    end if;
    if p_retries > 0 then
        v_done := queen.dlq_retry_step_v1(
            queen.segments_by_id_v1(
                null, p_segments.counts[:p_retries], p_segments.hashes[:p_retries]),
            p_blobs[:p_retries], c_retried, p_txns[:p_retries]);
    end if;
    if v_done and p_retries < cardinality(p_ids) then
        v_done := queen.dlq_replay_step_v2(
            queen.segments_by_id_v1(
                p_partition_ids[c_rest:], p_segments.counts[c_rest:], p_segments.hashes[c_rest:]),
            p_blobs[c_rest:], p_ids[c_rest:], p_message_ids[c_rest:]);
    end if;
    if not v_done then
        raise sqlstate 'QD404';
    end if;
    return true;
exception when sqlstate 'QD404' then
    return false;
end
$$;
