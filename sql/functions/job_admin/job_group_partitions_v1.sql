-- job_group_partitions_v1: the partitions of its queue in which a group may have rows, by id. All
-- queues share group 0.
--
-- Tables:     those of job_row_partitions_v1 and job_partition_of_v1
-- Locks:      none
create or replace function queen.job_group_partitions_v1(p_group queen.log_groups)
returns setof uuid
language sql stable
as $$
    select r.id
    from queen.job_row_partitions_v1(nullif(p_group.id, 0)) as r (id)
    union all
    select k.id
    from queen.job_partition_of_v1(p_group.queue_id) as k (id)
    where p_group.id = 0 and k.id is not null;
$$;
