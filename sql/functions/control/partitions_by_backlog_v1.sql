-- partitions_by_backlog_v1: the first p_limit partitions of a queue, largest backlog first and then by name.
--
-- Parameters: p_search  see listing_finds_v1
-- Algorithm:  the partitions with a backlog are the active ones, and the resting ones that no group reads. Those
--             without one follow in the order of an index.
-- Tables:     log_catalog, those of queue_idle_v1 and partition_load_v2 (read)
-- Locks:      none
create or replace function queen.partitions_by_backlog_v1(p_queue_id uuid, p_search text, p_limit bigint)
returns table (id uuid, name text, pending bigint)
language sql stable
as $$
    select t.id, t.name, max(t.pending)
    from (select l.partition_id as id, l.partition as name, l.pending
          from queen.log_active_v1(p_queue_id) as a, queen.partition_load_v2(a.id) as l
          where l.pending > 0 and queen.listing_finds_v1(l.partition, p_search)
          union all
          (select k.id, k.name, k.total from queen.log_catalog k
           where (select i.pending > 0 from queen.queue_idle_v1(p_queue_id) as i)
             and k.queue_id = p_queue_id and k.group_ids = '{}' and queen.listing_finds_v1(k.name, p_search)
             and (select true from queen.log_work w where w.partition_id = k.id limit 1) is null
           order by k.total desc, k.name limit p_limit)
          union all
          (select k.id, k.name, 0 from queen.log_catalog k
           where k.queue_id = p_queue_id and queen.listing_finds_v1(k.name, p_search)
           order by k.name limit p_limit)) as t
    group by t.id, t.name
    order by 3 desc, t.name
    limit p_limit;
$$;
