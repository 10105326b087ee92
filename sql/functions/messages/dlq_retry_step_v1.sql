-- dlq_retry_step_v1: dlq_replay_step_v2 with onlyFailedGroup: each dead letter becomes a row of its
-- group, due at once.
--
-- Parameters: aligned: the dead letters, and their copies as segments of one message.
--             p_txns  the transaction ids of the copies; NULL = the caller has checked them
-- Returns:    false if one of the dead letters is gone; the caller then plans again
-- Raises:     as dlq_new_ids_check_v1 and dlq_retry_target_v1
-- Algorithm:  the replay of a job in a flow waits for its key first.
--             A message that an ordered cursor will get anyway, as after a seek, needs no copy.
-- Tables:     log_dlq (delete), those of dlq_retry_target_v1, dlq_hold_v1 and job_replays_open_v1
-- Locks, in order: those of dlq_flows_lock_v1 and dlq_cursors_lock_v1, the log_dlq rows ascending
--             by id, log_jobs
create or replace function queen.dlq_retry_step_v1(
    p_segments queen.segments,
    p_blobs bytea[],
    p_ids uuid[],
    p_txns bytea[]
)
returns boolean
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    c_has_flow constant boolean := queen.dlq_flows_lock_v1(p_ids);
    v_letters bigint;
    v_replays queen.job_replay[];
begin
    perform queen.dlq_cursors_lock_v1(p_ids, '{}');
    perform
    from queen.log_dlq d
    where d.id = any (p_ids)
    order by d.id
    for update;
    get diagnostics v_letters = row_count;
    if v_letters < cardinality(p_segments.counts) then
        return false;
    end if;
    perform queen.dlq_new_ids_check_v1(
        array(
            select u.id
            from unnest(p_ids, p_txns) as u (id, txn)
            where u.txn = convert_to('dlq:' || u.id, 'UTF8')
        ));
    if c_has_flow then
        perform queen.dlq_hold_v1(u.id, u.hash, u.blob, p_for_group => true)
        from unnest(p_ids, p_segments.hashes, p_blobs) as u (id, hash, blob)
        where u.blob is not null and queen.dlq_is_held_v1(u.id, p_for_group => true);
    end if;
    v_replays := array(
        select distinct on (t.group_id, d.partition_id, d."offset") (
            t.group_id, place.partition_id, place."offset", d.created_at, u.hash, u.blob
        )::queen.job_replay
        from unnest(p_ids, p_segments.hashes, p_blobs) as u (id, hash, blob)
        join queen.log_dlq d on d.id = u.id
        cross join lateral queen.dlq_retry_target_v1(u.id) as t
        cross join lateral queen.dlq_replay_place_v1(
            d.partition_id, d.consumer_group, d."offset") as place
        where queen.job_cursor_is_v1(d.partition_id, d.consumer_group)
          or not queen.dlq_group_will_get_v1(d.partition_id, d.consumer_group, d."offset")
        order by t.group_id, d.partition_id, d."offset", u.blob is null, d.failed_at desc
    );
    delete from queen.log_dlq d where d.id = any (p_ids);
    perform queen.job_replays_open_v1(v_replays);
    return true;
end
$$;
