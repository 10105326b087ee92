-- dlq_replay_place_v1: the partition and offset of the row that replays a dead letter to its group.
--
-- Algorithm:  a filtered group without a copy of the message gets an offset below zero, which lies
--             behind its cursor and keeps the order of the originals.
-- Tables:     filter_origins (insert), those of message_served_v1 and filter_partitions_v1
-- Locks:      none; the caller holds the cursor (dlq_cursors_lock_v1)
create or replace function queen.dlq_replay_place_v1(
    p_partition_id uuid, p_group text, p_offset bigint, out partition_id uuid, out "offset" bigint
)
language plpgsql
as $$
declare
    c_shift constant bigint := 1::bigint << 62;
begin
    select *
    into partition_id, "offset"
    from queen.message_served_v1(p_group, p_partition_id, p_offset);
    if partition_id = p_partition_id then
        return;
    elsif partition_id is null then
        select copies.id, p_offset - c_shift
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
