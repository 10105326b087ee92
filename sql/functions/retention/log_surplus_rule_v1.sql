-- log_surplus_rule_v1: the rule by which a spared partition's surplus is due now.
--
-- Returns:    kind  as in retention_history
--             before, completed_before  as of log_retention_cut_v1
-- Tables:     queues, log_partitions, those of queue_bytes_v1 (read)
-- Locks:      none
create or replace function queen.log_surplus_rule_v1(p_partition_id uuid)
returns table (queue_id uuid, kind text, before timestamptz, completed_before timestamptz)
language sql stable
as $$
    select queue.id, rule.kind, rule.before, rule.completed_before
    from queen.log_queue_of_v1(p_partition_id) as queue
    cross join lateral queen.log_partition_v1(p_partition_id) as part
    left join lateral queen.queue_bytes_v1(queue.id) as counted on true
    cross join lateral (
        values (1, 'max_wait_time_eviction', queue.max_wait_time_seconds > 0,
                now() - make_interval(secs => queue.max_wait_time_seconds), null::timestamptz),
               (2, 'retention', queue.retention_enabled and queue.retention_seconds > 0,
                now() - make_interval(secs => queue.retention_seconds), null),
               (3, 'retention', queen.queue_byte_limit_v1(queue) between 1 and counted.bytes - 1,
                'infinity', null),
               (4, 'completed_retention',
                queue.retention_enabled and queue.completed_retention_seconds > 0,
                null, now() - make_interval(secs => queue.completed_retention_seconds))
    ) as rule (rank, kind, applies, before, completed_before)
    where rule.applies and part.oldest_live_at < coalesce(rule.before, rule.completed_before)
    order by rule.rank
    limit 1;
$$;
