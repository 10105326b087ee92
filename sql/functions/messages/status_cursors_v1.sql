-- status_cursors_v1: the cursors that give the messages of a visible partition their status. They
-- are those of present_cursors_v1, or else that of group 0.
--
-- Returns:    decides  a message stays pending for it. That is the queue mode, or else every group.
-- Tables:     those of present_cursors_v1 (read)
-- Locks:      none
create or replace function queen.status_cursors_v1(p_partition queen.log_partitions)
returns table (
    group_id bigint,
    consumer_group text,
    committed bigint,
    cursor queen.log_consumers,
    decides boolean
)
language sql stable
as $$
    select coalesce(member.group_id, 0), member.consumer_group, coalesce(member.committed, -1),
           member.cursor,
           (member.consumer_group = '__QUEUE_MODE__'
            or not bool_or(member.consumer_group = '__QUEUE_MODE__') over ()) is not false
    from (select) as one
    left join queen.present_cursors_v1(p_partition) as member on true;
$$;
