-- message_cursors_v1: present_cursors_v1, as far as it concerns one message and the caller.
--
-- Returns:    partition_id, "offset"  where the group has the message, which for a filtered group
--                 is its copy. Without a copy, that group has no `cursor`, and `committed` tells
--                 whether it has judged the message.
--             is_removed  retention has removed it
--             stored_group  the name in the partition, by which an index gives the order
-- Tables:     those of the functions called (read)
-- Locks:      none
create or replace function queen.message_cursors_v1(
    p_partition queen.log_partitions, p_offset bigint
)
returns table (
    group_id bigint,
    consumer_group text,
    committed bigint,
    cursor queen.log_consumers,
    partition_id uuid,
    "offset" bigint,
    is_removed boolean,
    stored_group text
)
language sql stable
as $$
    select coalesce(copied.group_id, own.group_id),
           queen.filter_group_v1(own.consumer_group),
           coalesce(copied.committed, own.committed),
           case when is_place then copied.cursor else own.cursor end,
           coalesce(copied.partition_id, p_partition.id),
           coalesce(copied."offset", p_offset),
           p_offset < p_partition.log_start,
           own.consumer_group
    from queen.present_cursors_v1(p_partition) as own
    cross join queen.group_is_filter_place_v1(own.consumer_group) as is_place
    left join lateral (
        select member.*, copy.partition_id, copy."offset"
        from queen.filter_copies_v1(p_partition.id, p_offset) as copy,
             queen.log_partition_v1(copy.partition_id) as part,
             queen.log_cursors_v1(row(part.*)) as member
        where is_place and queen.filter_place_v1(copy.consumer_group) = own.consumer_group
        offset 0
    ) as copied on true
    where queen.group_is_visible_v1(own.consumer_group);
$$;
