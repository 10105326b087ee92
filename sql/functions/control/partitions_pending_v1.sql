-- partitions_pending_v1: the partitions of a queue that have a backlog, at least the p_limit
-- largest.
--
-- Parameters: p_search  see listing_finds_v1
-- Algorithm:  they are among the active ones, or among the resting ones that no group reads.
-- Tables:     log_catalog, log_work, queues, those of the functions called (read)
-- Locks:      none
create or replace function queen.partitions_pending_v1(
    p_queue_id uuid, p_search text, p_limit bigint
)
returns table (id uuid, name text, pending bigint)
language sql stable
as $$
    select l.partition_id, l.partition, l.pending
    from queen.queues q,
         queen.shown_active_v1(p_queue_id) as a,
         queen.partition_shown_load_v1(a.id, q) as l
    where q.id = p_queue_id and l.pending > 0 and queen.listing_finds_v1(l.partition, p_search)
    union all
    (
        select k.id, queen.partition_label_v1(k.name), k.total
        from queen.log_catalog k
        where (select i.pending > 0 from queen.queue_idle_v1(p_queue_id) as i)
          and k.queue_id = p_queue_id
          and k.group_ids = '{}'
          and queen.listing_finds_v1(queen.partition_label_v1(k.name), p_search)
          and (select true from queen.log_work w where w.partition_id = k.id limit 1) is null
        order by k.total desc, k.name
        limit p_limit
    );
$$;
