-- message_standing_v1: how far all groups are with one message. Always one row.
--
-- Returns:    status  of message_status_v1
--             consumed_by, total_groups  of the named groups
--             group_ids, queue_mode_id  as of log_progress_v1; the others as of message_rows_v1
-- Algorithm:  each copy of the message is judged in its own partition, and the most urgent status
--             wins. So a filtered group has finished a message that it has judged and not copied.
--             As in log_progress_v1, no named group's cursor outweighs that of the queue mode.
-- Tables:     those of the functions called (read)
-- Locks:      none
create or replace function queen.message_standing_v1(p_partition_id uuid, p_offset bigint)
returns table (
    status text,
    consumed_by int,
    total_groups int,
    group_ids bigint[],
    queue_mode_id bigint,
    lease_expires_at timestamptz,
    failures int,
    last_error text,
    facts json
)
language plpgsql stable
rows 1
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
#variable_conflict use_column
declare
    c_urgency constant text[] := '{dead_letter,retrying,processing,pending,cancelled,completed}';
begin
    return query
    with judged as materialized (
        select stored.is_copy,
               queen.message_status_v1(
                   stored.partition_id, stored."offset", progress.completed_upto,
                   progress.span_from, progress.span_to, by_rows.status, progress.retrying)
                   as status,
               by_rows.status is null as by_cursors,
               (
                   select count(*)
                   from unnest(progress.committed) as passed (upto)
                   where passed.upto >= stored."offset"
               )::int - by_rows.unconsumed as consumed_by,
               cardinality(progress.committed) as total_groups,
               progress.group_ids, progress.queue_mode_id,
               coalesce(by_rows.lease_expires_at, progress.lease_expires_at) as lease_expires_at,
               by_rows.failures, by_rows.last_error, by_rows.facts
        from (
            select p_partition_id as partition_id, p_offset as "offset", false as is_copy
            union all
            select copy.partition_id, copy."offset", true
            from queen.filter_copies_v1(p_partition_id, p_offset) as copy
        ) as stored
        cross join lateral queen.log_progress_v1(stored.partition_id) as progress
        cross join lateral queen.message_rows_v1(
            stored.partition_id, stored."offset", progress.group_ids, progress.positions,
            progress.queue_mode_id) as by_rows
    )
    select (
               select c_urgency[min(array_position(c_urgency, each.status))]
               from judged each
               where not (each.is_copy and each.by_cursors and own.queue_mode_id is not null
                          and (each.status = 'pending'
                               or each.status = 'processing' and own.status = 'completed'))
           ),
           own.consumed_by - (
               select count(*)::int from judged copy where copy.is_copy and copy.consumed_by = 0
           ),
           own.total_groups, own.group_ids, own.queue_mode_id, own.lease_expires_at,
           most_tried.failures, most_tried.last_error, most_tried.facts
    from judged own
    cross join (
        select * from judged order by (judged.facts ->> 'attempts')::int desc nulls last limit 1
    ) as most_tried
    where not own.is_copy;
end
$$;
