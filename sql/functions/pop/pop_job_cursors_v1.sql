-- pop_job_cursors_v1: the job cursors that claims want, each with its claims.
--
-- Parameters: by claim, as of log_pop_multi_v1, pop_queues_v1 and log_group_register_v1
create or replace function queen.pop_job_cursors_v1(
    p_job_ids uuid[],
    p_partitions text[],
    p_groups text[],
    p_registered boolean[],
    p_conflation boolean[],
    p_named boolean[]
)
returns table (id uuid, partition text, name text, claims int[], named boolean)
language sql stable
as $$
    select u.id, u.partition, u.name, array_agg(u.ord::int) as claims, u.named is true
    from unnest(p_job_ids, p_partitions, p_groups, p_registered, p_conflation, p_named)
        with ordinality as u (id, partition, name, registered, conflates, named, ord)
    where queen.job_partition_is_v1(u.id)
      and u.registered
      and coalesce(u.partition, 'Default') = 'Default'
      and not queen.job_group_is_ordered_v1(u.name, u.conflates)
    group by u.id, u.name, u.partition, u.named is true
$$;
