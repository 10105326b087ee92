-- group_lag_history_v1: a group's lag in a queue, at the last measurement of each minute.
--
-- Parameters: p_minutes  how far back
-- Returns:    the answer of GET /api/v1/consumer-groups/:group/queues/:queue/lag, as text;
--             NULL = no such queue or group
-- Algorithm:  a minute without a period had no lag, unless its measurement left groups out.
-- Tables:     queues, log_groups, consumer_groups_metadata, group_lag_minutes, group_lag_periods,
--             those of group_is_shown_v1 (read)
-- Locks:      none
create or replace function queen.group_lag_history_v1(p_group text, p_queue text, p_minutes int)
returns text
language sql stable
set enable_seqscan = off set enable_bitmapscan = off
as $$
    select json_build_object(
        'consumerGroup', p_group,
        'queueName', queen.name_plain_v1(queue.name),
        'points', (
            select coalesce(
                json_agg(
                    json_build_object(
                        'timestamp', queen.time_text_v1(measured.measured_at)::json,
                        'totalLag', coalesce(period.lag, 0),
                        'maxTimeLag',
                            greatest(
                                round(extract(epoch from measured.measured_at - period.oldest)), 0))
                    order by measured.minute),
                '[]')
            from queen.group_lag_minutes measured
            left join lateral (
                select *
                from queen.group_lag_periods latest
                where latest.group_id = reader.id and latest.since <= measured.minute
                order by latest.since desc
                limit 1
            ) as period on period.until > measured.minute
            where measured.minute >= now() - make_interval(mins => p_minutes)
              and (period.lag is not null
                   or (measured.complete
                       and measured.measured_at >= coalesce(metadata.created_at, queue.created_at)))
        ))::text
    from queen.queues queue
    cross join lateral queen.served_groups_v1(queue, p_group) as served
    left join lateral queen.log_group_v1(served.serving_id, p_group) as reader on true
    left join lateral queen.group_metadata_v1(served.serving_id, p_group) as metadata on true
    where queue.name = p_queue and queen.group_is_shown_v1(served.serving, p_group);
$$;
