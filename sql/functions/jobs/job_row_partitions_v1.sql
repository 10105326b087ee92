-- job_row_partitions_v1: the partitions in which a group has rows, by id.
--
-- Tables:     log_jobs (read)
-- Locks:      none
create or replace function queen.job_row_partitions_v1(p_group_id bigint)
returns setof uuid
language sql stable
as $$
    with recursive found (id) as (
        (
            select j.partition_id
            from queen.log_jobs j
            where j.group_id = p_group_id
            order by j.partition_id
            limit 1
        )
        union all
        select (
            select j.partition_id
            from queen.log_jobs j
            where j.group_id = p_group_id and j.partition_id > f.id
            order by j.partition_id
            limit 1
        )
        from found f
        where f.id is not null
    )
    select f.id
    from found f
    where f.id is not null;
$$;
