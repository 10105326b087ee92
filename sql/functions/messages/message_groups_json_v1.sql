-- message_groups_json_v1: what a message's page says of each group that the caller may see. Always
-- one row.
--
-- Returns:    groups  a JSON array; NULL = there is none
--             errors  a JSON array, of the groups that are retrying it; NULL = none is
-- Algorithm:  `state` is left out where `consumed` tells it. A lease, and a row that is due, have
--             the words of jobs.
-- Tables:     log_dlq, those of the functions called (read)
-- Locks:      none
create or replace function queen.message_groups_json_v1(
    p_queue queen.queues,
    p_partition queen.log_partitions,
    p_offset bigint,
    p_created_at timestamptz
)
returns table (groups text, errors text)
language sql stable
as $$
    select json_agg(
               queen.json_extend_v1(
                   queen.json_extend_v1(
                       queen.json_extend_v1(
                           queen.json_extend_v1(shown.entry, shown.state),
                           queen.job_facts_json_v1(own.job)),
                       queen.group_reader_json_v1(p_queue.id, known.name)),
                   queen.group_own_json_v1(served.serving, known.name))
               order by known.name)::text,
           (json_agg(
                jsonb_build_object('consumerGroup', known.name)
                    || queen.nack_error_json_v1(shown.error)
                    || jsonb_build_object('offset', p_offset)
                order by known.name)
                filter (where (shown.error)."offset" = own."offset"))::text
    from (
        select array_agg(letter.consumer_group)
                   filter (where letter.rewound_for is null) as dead_in
        from queen.log_dlq letter
        where letter.partition_id = p_partition.id and letter."offset" = p_offset
    ) as letters
    cross join queen.present_cursors_v1(p_partition) as member
    cross join lateral (
        select name, queen.group_start_time_v1(member.group_id) as started_at,
               name = any (letters.dead_in) as has_letter
        from queen.filter_group_v1(member.consumer_group) as name
        offset 0
    ) as known
    cross join lateral queen.message_in_group_v1(
        p_partition, p_offset, member.group_id, member.consumer_group, member.committed,
        member.cursor, known.started_at, p_created_at, known.has_letter) as own
    cross join lateral queen.state_words_v1(own.state) as word
    cross join lateral queen.served_groups_v1(p_queue, known.name) as served
    cross join lateral (
        select json_build_object(
                   'name', known.name,
                   'group', known.name,
                   'consumed', own.state = 'completed',
                   'leaseExpiresAt', queen.time_text_v1(own.lease_expires_at)::json) as entry,
               case
                   when own.state = 'running'
                       or (word.of_jobs = 'ready' and (own.job).due_at is not null)
                       then json_build_object('state', word.of_jobs)
                   when word.of_messages not in ('completed', 'pending')
                       then json_build_object('state', word.of_messages)
               end as state,
               coalesce(
                   queen.job_error_v1(own.job),
                   queen.nack_error_v1((own.cursor).last_error, own.committed)) as error
        offset 0
    ) as shown
    where queen.group_is_visible_v1(member.consumer_group);
$$;
