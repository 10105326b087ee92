-- partition_meant_v1: the stored name of the one partition that a client means by a name and an
-- offset.
--
-- Parameters: p_offset  NULL = the end
-- Algorithm:  Default is the job partition while that takes its messages, unless only the other one
--             exists or has that offset.
-- Tables:     queues, log_catalog, log_partitions (read)
-- Locks:      none
create or replace function queen.partition_meant_v1(
    p_queue_id uuid, p_name text, p_offset bigint default null
)
returns text
language plpgsql stable
as $$
begin
    if p_name <> 'Default' then
        return p_name;
    end if;
    return coalesce(
        (
            select n.name
            from queen.queues q
            cross join lateral (
                values (p_name, false), (queen.job_partition_name_v1(), true)
            ) as n (name, jobs)
            left join lateral queen.log_partition_named_v1(q.id, n.name) as p on true
            where q.id = p_queue_id
            order by p.id is null, (p_offset < p.first_offset) is true,
                     n.jobs = (queen.spread_in_effect_v1(q.spread, q.lease_scope) < 0) desc
            limit 1
        ),
        p_name);
end
$$;
