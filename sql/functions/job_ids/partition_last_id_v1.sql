-- partition_last_id_v1: the highest partitionId that a message of a partition can have. The
-- partition's own id is the lowest.
create or replace function queen.partition_last_id_v1(p_partition_id uuid)
returns uuid
language sql immutable
as $$
    select queen.message_partition_id_v1(p_partition_id, (1::bigint << 48) - 2);
$$;
