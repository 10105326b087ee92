-- queue_overflow_v1: a queue whose maxSize leaves no room for its share of a request.
--
-- Parameters: p_queues, p_counts  aligned: stored names, which may repeat, and messages
--             p_acked  partitions that the request acks. Their queues are exempt: a consumer that pushes back
--                      into its own queue could otherwise never drain it.
-- Returns:    no row if everything fits
-- Tables:     queues, those of partition_load_v1 (read)
-- Locks:      none
create or replace function queen.queue_overflow_v1(p_queues text[], p_counts int[], p_acked uuid[])
returns table (queue text, max_size bigint, pending bigint, pushed bigint)
language sql stable
as $$
    select queen.name_plain_v1(q.name), q.max_size::bigint, l.pending, r.pushed
    from (select u.name, sum(u.count) as pushed from unnest(p_queues, p_counts) as u (name, count) group by u.name) as r
    join queen.queues q on q.name = r.name
    cross join lateral (select coalesce(sum(x.pending), 0)::bigint as pending
                        from queen.partition_load_v1(array[q.id]) as x) as l
    where q.max_size > 0 and queen.queue_enforces_v1(q.enforce, 'maxSize') and l.pending + r.pushed > q.max_size
      and not exists (select from queen.log_partitions p where p.id = any (p_acked) and p.queue_id = q.id)
    order by r.pushed > q.max_size desc
    limit 1;
$$;
