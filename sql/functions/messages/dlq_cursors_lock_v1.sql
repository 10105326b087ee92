-- dlq_cursors_lock_v1: locks the cursors to which dead letters are replayed, and makes the missing
-- ones.
--
-- Parameters: p_partition_ids  partitions to lock before the cursors
-- Tables:     log_dlq (read), those of the functions called
-- Locks, in order: those of push_partitions_v1 and log_cursors_ensure_v1, log_partitions FOR NO KEY
--             UPDATE, the cursors FOR UPDATE
create or replace function queen.dlq_cursors_lock_v1(p_ids uuid[], p_partition_ids uuid[])
returns void
language plpgsql
as $$
declare
    v_queues text[];
    v_partitions text[];
    v_groups text[];
    v_ids uuid[];
begin
    select array_agg(queen.queue_serving_v1(names.queue, failed.consumer_group)),
           array_agg(names.partition), array_agg(failed.consumer_group)
    into v_queues, v_partitions, v_groups
    from (
             select distinct letter.partition_id, letter.consumer_group
             from queen.log_dlq letter
             where letter.id = any (p_ids)
         ) as failed,
         queen.partition_names_v1(failed.partition_id) as names;
    if v_queues is null then
        return;
    end if;
    v_ids := (queen.push_partitions_v1(v_queues, v_partitions, null, false)).p_ids;
    perform queen.log_cursors_ensure_v1(v_ids, v_groups);
    perform queen.log_partitions_lock_v1(p_partition_ids, true);
    perform from queen.log_cursors_lock_v1(v_ids, v_groups);
end
$$;
