-- queue_demands_v1: what several requests add to the queues whose maxSize applies to them.
--
-- Parameters: p_queues, p_counts, p_requests  aligned: a stored name, which may repeat, messages,
--                 and the number of the request that pushes them
--             p_acked, p_acked_by  aligned: an acked partition, and the number of the request. That
--                 request is exempt in the partition's queue: a consumer that pushes to its own
--                 queue could otherwise never drain it.
-- Returns:    a row for each request and queue
-- Tables:     queues, log_catalog (read)
-- Locks:      none
create or replace function queen.queue_demands_v1(
    p_queues text[], p_counts int[], p_requests int[], p_acked uuid[], p_acked_by int[]
)
returns table (request int, queue_id uuid, queue text, max_size bigint, pushed bigint)
language plpgsql stable
as $$
#variable_conflict use_column
begin
    return query
    select d.request, q.id, q.name, q.max_size::bigint, d.pushed
    from (
        select u.request, u.name, sum(u.count) as pushed
        from unnest(p_queues, p_counts, p_requests) as u (name, count, request)
        group by u.request, u.name
    ) as d
    cross join lateral (
        select x.id, x.name, x.max_size
        from queen.queues x
        where x.name = d.name
        limit 1
    ) as q
    where q.max_size > 0
      and (d.request, q.id) not in (
          select a.request, k.queue_id
          from unnest(p_acked, p_acked_by) as a (id, request),
               queen.log_catalog_v1(queen.job_partition_v1(a.id)) as k
      );
end
$$;
