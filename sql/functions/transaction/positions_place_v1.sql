-- positions_place_v1: lets a group that only a seek has made count where it sets positions.
--
-- Algorithm:  a position counts as a seek if its partition is newer than the group's last seek
--             (cursor_is_absent_v1). The first pop still chooses the start in other partitions.
-- Tables:     log_groups (update), log_partitions, those of group_is_absent_v1 (read), those of
--             queue_size_forget_v1
-- Locks:      in that case, the log_groups rows of all the positions FOR NO KEY UPDATE ascending by
--             id, the order of log_cursors_ensure_v1; the caller holds no partition or cursor
create or replace function queen.positions_place_v1(p_positions jsonb)
returns void
language plpgsql
as $$
declare
    v_groups bigint[];
    v_late bigint[];
begin
    select array_agg(member.id),
           array_agg(member.id) filter (
               where stored.created_at > member.sought_at
                 and queen.group_is_absent_v1(member.queue_id, member.consumer_group))
    into v_groups, v_late
    from queen.positions_rows_v1(p_positions) as placed,
         queen.log_group_v1(placed.queue_id, placed.consumer_group) as member,
         queen.log_partition_v1(placed.partition_id) as stored;
    if v_late is null then
        return;
    end if;

    perform
    from queen.log_groups member
    where member.id = any (v_groups)
    order by member.id
    for no key update;
    update queen.log_groups member
    set sought_at = clock_timestamp()
    where member.id = any (v_late);
    perform queen.queue_size_forget_v1(member.queue_id)
    from queen.log_groups member
    where member.id = any (v_late);
end
$$;
