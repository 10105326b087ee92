-- groups_lagging_v1: the cursors whose lag in time is over a limit, worst first.
--
-- Parameters: p_min_seconds, p_limit, p_offset
--             p_lease_ids  the caller may ack, so it may see them
-- Returns:    the answer of GET /api/v1/consumer-groups/lagging (contract 2, section 2), as text
-- Tables:     queues, those of log_active_v1, cursor_lag_v1 and group_consumed_at_v1 (read)
-- Locks:      none
create or replace function queen.groups_lagging_v1(p_min_seconds int, p_limit int, p_offset int, p_lease_ids boolean default false)
returns text
language sql stable
set enable_seqscan = off set enable_bitmapscan = off
as $$
    select coalesce(json_agg(queen.json_extend_v1(json_build_object(
               'consumer_group', t.consumer_group, 'queue_name', t.queue, 'partition_name', t.partition,
               'partition_id', t.shown_id, 'worker_id', case when p_lease_ids then (t.cursor).worker_id end, 'offset_lag', t.lag,
               'time_lag_seconds', t.age, 'lag_hours', round(t.age / 3600.0, 2),
               'oldest_unconsumed_at', queen.time_text_v1(t.oldest)::json,
               'last_consumed_at', queen.time_text_v1(queen.group_consumed_at_v1(t.group_id, t.cursor))::json),
               queen.group_reader_json_v1(t.queue_id, t.consumer_group))
               order by t.since, t.shown_id, t.consumer_group), '[]')::text
    from (select c.*, shown.partition_id as shown_id, q.id as queue_id, queen.name_plain_v1(q.name) as queue, l.since, queen.seconds_since_v1(l.since) as age
          from queen.visible_queues_v1() as q, queen.served_groups_v1(q) as s, queen.log_active_v1(s.serving_id) as a,
               queen.cursor_lag_v1(a.id) as c, queen.shown_position_v1(s.serving, a.id) as shown,
               lateral (select queen.lag_since_v1(q, c.oldest, c.unread, c.ready_at) as since offset 0) as l
          where l.since < clock_timestamp() - make_interval(secs => p_min_seconds)
            and queen.group_is_served_v1(s.serving, c.consumer_group)
          order by l.since, shown.partition_id, c.consumer_group
          limit p_limit offset p_offset) as t;
$$;
