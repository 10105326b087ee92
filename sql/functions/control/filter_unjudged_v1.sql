-- filter_unjudged_v1: how far a filtered group's move leads out of the range that it has judged.
--
-- Parameters: p_partition  of the source; p_target  the new committed offset there
-- Returns:    ahead   the offsets after the place, up to the target
--             behind  the stored offsets after the target that the place has passed unjudged
-- Algorithm:  the range begins after the place's last skip, or else where its subscription does.
-- Tables:     log_groups, those of log_cursors_v1 (read)
-- Locks:      none
create or replace function queen.filter_unjudged_v1(
    p_partition queen.log_partitions, p_group text, p_target bigint
)
returns table (ahead bigint, behind bigint)
language sql stable
as $$
    select greatest(p_target - greatest(place.committed, p_partition.log_start - 1), 0),
           greatest(
               coalesce(
                   upper((place.cursor).skips) - 1,
                   queen.log_cursor_start_v1(
                       p_partition, member.cursors_from, member.cursors_epoch))
                   - greatest(p_target, p_partition.log_start - 1),
               0)
    from queen.log_group_v1(p_partition.queue_id, queen.filter_place_v1(p_group)) as member
    join queen.log_cursors_v1(p_partition) as place on place.group_id = member.id;
$$;
