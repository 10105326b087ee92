-- queue_partition_count_v1: the number of a queue's partitions.
--
-- Tables:     those of queue_rest_v1 and log_active_v1 (read)
-- Locks:      none
create or replace function queen.queue_partition_count_v1(p_queue_id uuid)
returns bigint
language plpgsql stable
as $$
begin
    return (
        select resting.all_partitions + (select count(*) from queen.log_active_v1(p_queue_id))
        from queen.queue_rest_v1(p_queue_id) as resting
        where resting.consumer_group is null
    );
end
$$;
