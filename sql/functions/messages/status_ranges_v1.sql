-- status_ranges_v1: where one cursor lets a message without a row have a status, and where it rules
-- that out.
--
-- Parameters: p_group_id .. p_decides  of status_cursors_v1
-- Returns:    a row for each range of offsets
--             is_wanted  true: the cursor gives that status. false: it gives a more urgent one.
-- Algorithm:  only completed and skipped can be ruled out for more messages than a lease holds.
-- Tables:     those of group_start_time_v1 and log_offset_at_v1 (read)
-- Locks:      none
create or replace function queen.status_ranges_v1(
    p_partition queen.log_partitions,
    p_group_id bigint,
    p_committed bigint,
    p_cursor queen.log_consumers,
    p_decides boolean,
    p_status text
)
returns table (offsets int8range, is_wanted boolean)
language sql stable
as $$
    select unnest(part.offsets), part.status = p_status
    from queen.cursor_state_v1(p_cursor, p_committed, statement_timestamp()) as consumer
    cross join (
        select case
            when p_status in ('completed', 'skipped')
                then queen.cursor_skipped_v1(
                    p_cursor, p_committed,
                    case
                        when p_committed - p_cursor.total_consumed >= p_partition.log_start
                            then queen.log_offset_at_v1(
                                p_partition.id,
                                coalesce(queen.group_start_time_v1(p_group_id), 'epoch'))
                    end)
        end as offsets
        offset 0
    ) as skipped
    cross join lateral (
        values ('processing', queen.offsets_between_v1(p_committed + 1, consumer.leased_upto)),
               ('retrying',
                queen.offsets_between_v1(consumer.failing, consumer.failing)
                    + queen.offsets_between_v1(consumer.pausing, consumer.pausing)),
               ('pending',
                case
                    when p_decides
                        then queen.offsets_between_v1(p_committed + 1, p_partition.last_offset)
                            - coalesce(p_cursor.set_aside, '{}')
                end),
               ('completed', queen.offsets_between_v1(0, p_committed) - skipped.offsets),
               ('skipped', skipped.offsets)
    ) as part (status, offsets)
    where part.status = p_status
      or (p_status = 'completed' and part.status = 'pending')
      or (p_status = 'skipped' and part.status in ('pending', 'completed'));
$$;
