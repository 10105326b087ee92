-- group_partition_json_v1: one element of `partitions` in the answer of group_progress_v1.
--
-- Returns:    nulls for the group's figures where it has no position
-- Tables:     queues, log_partitions, those of cursor_lag_v1, cursor_leases_v1,
--             group_consumed_at_v1 and job_cursor_is_v1 (read)
-- Locks:      none
create or replace function queen.group_partition_json_v1(p_partition_id uuid, p_group text)
returns json
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
begin
    return (
        select json_build_object(
            'partition', queen.partition_label_v1(stored.name),
            'partitionId', stored.id,
            'jobs', queen.job_cursor_is_v1(stored.id, p_group),
            'cursor', consumer.head,
            'highWatermark', stored.last_offset + 1,
            'offsetLag', consumer.lag,
            'timeLagSeconds',
                case
                    when consumer.lag is not null
                        then queen.seconds_since_v1(
                            queen.lag_since_v1(
                                owner, consumer.oldest, consumer.unread, consumer.ready_at))
                end,
            'lastConsumedAt',
                queen.time_text_v1(
                    queen.group_consumed_at_v1(consumer.group_id, consumer.cursor))::json,
            'lease', (
                select json_build_object(
                    'messages', sum(lease.messages),
                    'acquiredAt', queen.time_text_v1(min(lease.acquired_at))::json,
                    'expiresAt', queen.time_text_v1(min(lease.expires_at))::json)
                from queen.cursor_leases_v1(
                    stored.id, consumer.group_id, consumer.cursor, consumer.head) as lease
                having count(*) > 0
            ))
        from queen.log_partition_v1(p_partition_id) as stored
        cross join queen.log_queue_of_v1(p_partition_id) as owner
        left join lateral queen.cursor_lag_v1(stored.id, p_group) as consumer on true
    );
end
$$;
