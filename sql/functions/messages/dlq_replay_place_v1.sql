-- dlq_replay_place_v1: the partition and offset of the row that replays a dead letter to its group.
--
-- Tables:     filter_origins (insert), those of message_served_v1 and filter_partitions_v1
-- Locks:      none; the caller holds the cursor (dlq_cursors_lock_v1)
create or replace function queen.dlq_replay_place_v1(
    p_partition_id uuid, p_group text, p_offset bigint, out partition_id uuid, out "offset" bigint
)
language plpgsql
as $$
begin
    select *
    into partition_id, "offset"
    from queen.message_served_v1(p_group, p_partition_id, p_offset);
    if partition_id = p_partition_id then
        return;
    elsif partition_id is null
        or "offset" < (select part.log_start from queen.log_partition_v1(partition_id) as part)
    then
        select copies.id, queen.filter_offset_without_copy_v1(p_offset)
        into partition_id, "offset"
        from queen.filter_partitions_v1(p_partition_id) as copies
        where copies.consumer_group = p_group;
    end if;
    if partition_id is null then
        raise serialization_failure using message = 'the group has just become filtered';
    end if;
    insert into queen.filter_origins
    values (partition_id, "offset", p_offset)
    on conflict
    do nothing;
end
$$;
