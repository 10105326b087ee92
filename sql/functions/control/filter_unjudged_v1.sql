-- filter_unjudged_v1: what the move of a filtered group means for the messages that it has not
-- judged.
--
-- Parameters: p_partition  of the source; p_target  the new committed offset there
-- Returns:    skipped, redelivered  such messages, as of group_move_v1
--             is_before  the target lies before stored messages that the place has passed unjudged
--             is_ahead   it lies beyond the place
--             was_ahead  so did that of an earlier move
-- Algorithm:  the place has judged all from its `skips` on, or else from its subscription's start.
--             Its `given_up` reaches to the target of a move beyond it.
-- Tables:     log_groups, those of log_cursors_v1 (read)
-- Locks:      none
create or replace function queen.filter_unjudged_v1(
    p_partition queen.log_partitions, p_group text, p_target bigint
)
returns table (
    skipped bigint, redelivered bigint, is_before boolean, is_ahead boolean, was_ahead boolean
)
language sql stable
as $$
    select ahead.skipped, ahead.redelivered + before.redelivered, before.redelivered > 0,
           p_target > place.committed, (place.cursor).given_up is not null
    from queen.log_group_v1(p_partition.queue_id, queen.filter_place_v1(p_group)) as member
    join queen.log_cursors_v1(p_partition) as place on place.group_id = member.id
    cross join lateral queen.group_move_v1(
        p_partition,
        greatest(place.committed, upper((place.cursor).given_up) - 1),
        greatest(place.committed, p_target)) as ahead
    cross join lateral queen.group_move_v1(
        p_partition,
        coalesce(
            upper((place.cursor).skips) - 1,
            queen.log_cursor_start_v1(p_partition, member.cursors_from, member.cursors_epoch)),
        p_target) as before;
$$;
