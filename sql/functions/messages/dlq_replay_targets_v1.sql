-- dlq_replay_targets_v1: the partitions to which a replay for all groups appends. The dead letters
-- of a filtered group go into its source.
--
-- Parameters: p_partition_ids  those of the dead letters, all of one queue
-- Returns:    an aligned array
-- Tables:     those of partition_names_v1 and push_partitions_v1
-- Locks:      those of push_partitions_v1
create or replace function queen.dlq_replay_targets_v1(p_partition_ids uuid[])
returns uuid[]
language plpgsql
as $$
declare
    v_queues text[];
    v_partitions text[];
begin
    select array_agg(queen.name_source_v1(names.queue) order by given.place),
           array_agg(names.partition order by given.place)
    into v_queues, v_partitions
    from unnest(p_partition_ids) with ordinality as given (id, place),
         queen.partition_names_v1(given.id) as names
    where queen.name_is_filter_v1(names.queue);
    if cardinality(v_queues) = cardinality(p_partition_ids) then
        return (queen.push_partitions_v1(v_queues, v_partitions, null, false)).p_ids;
    end if;
    return p_partition_ids;
end
$$;
