-- push_waiting_v1: which pushed messages repeat a delayed push that still waits.
--
-- Parameters: as of push_gaps_v2
-- Returns:    one row, with an element for each duplicate. Its offset is 2^62.
-- Tables:     log_timers (read)
create or replace function queen.push_waiting_v1(
    p_segments queen.segments, p_ids uuid[], p_windows int[]
)
returns table (segments int[], items int[], offsets bigint[])
language sql stable
as $$
    select array_agg(u.ord::int), array_agg(w.item), array_agg(1::bigint << 62)
    from unnest(
        p_ids, p_segments.queues, p_segments.partitions, p_segments.counts, p_segments.hashes,
        p_windows)
        with ordinality as u (id, queue, partition, count, hashes, secs, ord)
    cross join lateral queen.log_timers_waiting_v1(u.queue, u.partition, u.hashes) as w
    where u.id is not null
      and u.count > 0
      and u.secs > 0
      and not queen.timer_id_is_free_v1(u.queue, w.timer_key, u.secs)
$$;
