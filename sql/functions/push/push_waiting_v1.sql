-- push_waiting_v1: which pushed messages repeat a delayed push that still waits.
--
-- Parameters: as of log_push_multi_v1 and push_suspects_v2
-- Returns:    one row, with an element for each duplicate. Its offset is 2^62.
-- Tables:     log_timers (read)
create or replace function queen.push_waiting_v1(
    p_ids uuid[],
    p_windows int[],
    p_queues text[],
    p_partitions text[],
    p_counts int[],
    p_hashes bytea[]
)
returns table (segments int[], items int[], offsets bigint[])
language sql stable
as $$
    select array_agg(u.ord::int), array_agg(w.item), array_agg(1::bigint << 62)
    from unnest(p_ids, p_queues, p_partitions, p_counts, p_hashes, p_windows)
        with ordinality as u (id, queue, partition, count, hashes, secs, ord)
    cross join lateral queen.log_timers_waiting_v1(u.queue, u.partition, u.hashes) as w
    where u.id is not null
      and u.count > 0
      and u.secs > 0
      and not queen.timer_id_is_free_v1(u.queue, w.timer_key, u.secs)
$$;
