-- flows_passed_v2: the rows of the list `new` that all cursors have passed. The queues share about 1,000.
--
-- Tables:     flow_jobs, queues, those of log_cursors_v1 (read)
-- Locks:      none
create or replace function queen.flows_passed_v2()
returns table (tid tid)
language sql stable
as $$
    with recursive firsts (id, "offset") as (
        select '00000000-0000-0000-0000-000000000000'::uuid, null::bigint
        union all
        select n.* from firsts e
        cross join lateral (select x.partition_id, x."offset" from queen.flow_jobs x
                            where x.watch = 'new' and x.partition_id > e.id
                            order by x.partition_id, x."offset", x.due_at limit 1) as n
    )
    select f.tid
    from (select e.*, coalesce((
                     select greatest(p.log_start - 1,
                                     (select min(c.committed) from queen.log_cursors_v1(row(p.*)) as c))
                     from queen.log_partition_v1(e.id) as p
                     where (select true from queen.queues q where q.id = p.queue_id)), 1::bigint << 62) as upto
          from firsts e where e."offset" is not null offset 0) as k
    cross join lateral (select x.ctid as tid from queen.flow_jobs x
                        where x.watch = 'new' and x.partition_id = k.id and x."offset" between k."offset" and k.upto
                        order by x."offset", x.due_at
                        limit (select 100 + 2000 / count(*) from firsts)) as f;
$$;
