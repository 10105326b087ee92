-- group_partitions_json_v1: `partitions` in the answer of group_progress_v1.
--
-- Parameters: p_serving  of served_groups_v1; p_partition_ids  of p_queue
-- Returns:    an element for each of p_partition_ids, in that order. It has nulls for the group's
--             figures where the group has no position.
-- Tables:     log_partitions, those of shown_cursor_v1, cursor_leases_v1, group_consumed_at_v1,
--             job_cursor_is_v1, lease_holder_v1 and why_partitions_v1 (read)
-- Locks:      none
create or replace function queen.group_partitions_json_v1(
    p_queue queen.queues, p_serving queen.queues, p_group text, p_partition_ids uuid[]
)
returns json
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    c_now constant timestamptz := clock_timestamp();
begin
    return (
        with cursors as materialized (
            select page.*, shown.*
            from unnest(p_partition_ids) with ordinality as page (id, place)
            left join lateral queen.shown_cursor_v1(p_serving, page.id, p_group) as shown on true
        ),
        states as materialized (
            select verdict.*
            from (select array(select stored_id from cursors where lag > 0) offset 0)
                     as behind (ids),
                 queen.why_partitions_v1(p_serving, p_group, behind.ids, c_now) as verdict
        )
        select coalesce(json_agg(rendered.element order by consumer.place), '[]')
        from cursors as consumer
        cross join lateral queen.log_partition_v1(consumer.id) as stored
        left join states on states.partition_id = consumer.stored_id
        cross join lateral queen.shown_error_json_v1(
            p_serving, consumer.stored_id, states.last_error) as failure
        cross join lateral (
            select json_build_object(
                'partition', queen.partition_label_v1(stored.name),
                'partitionId', stored.id,
                'jobs', queen.job_cursor_is_v1(stored.id, p_group),
                'cursor', consumer.head,
                'logStartOffset', stored.log_start,
                'highWatermark', stored.last_offset + 1,
                'offsetLag', consumer.lag,
                'timeLagSeconds',
                    case
                        when consumer.lag is not null
                            then queen.seconds_since_v1(
                                queen.lag_since_v1(
                                    p_queue, consumer.oldest, consumer.unread, consumer.ready_at))
                    end,
                'lastConsumedAt',
                    queen.time_text_v1(
                        queen.group_consumed_at_v1(consumer.group_id, consumer.cursor))::json,
                'lease', (
                    select json_build_object(
                        'holder', queen.lease_holder_v1(
                            (array_agg(lease.lease_id order by lease.acquired_at))[1]),
                        'messages', sum(lease.messages),
                        'acquiredAt', queen.time_text_v1(min(lease.acquired_at))::json,
                        'expiresAt', queen.time_text_v1(min(lease.expires_at))::json)
                    from queen.cursor_leases_v1(
                        consumer.stored_id, consumer.group_id, consumer.cursor) as lease
                    having count(*) > 0
                ),
                'state', case when consumer.lag = 0 then 'caught_up' else states.state end,
                'failing', states.failing is true,
                'deliveredSingly', states.singly is true,
                'attempts', coalesce(states.attempts, 0),
                'lastError', failure.error) as element
        ) as rendered
    );
end
$$;
