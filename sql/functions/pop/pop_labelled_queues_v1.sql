-- pop_labelled_queues_v1: the queues that serve a group in the caller's namespace or task, in no
-- order.
--
-- Parameters: p_namespace, p_task  '' = any, but not both
-- Returns:    the stored name as of queue_serving_v1, and the priority
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.pop_labelled_queues_v1(
    p_namespace text, p_task text, p_group text, p_limit int
)
returns table (name text, rank int)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
begin
    return query
    select case
               when p_group = any (queue.filtered_groups)
                   then queen.name_filter_v1(queue.name, p_group)
               else queue.name
           end,
           queue.priority
    from (
        select *
        from queen.queues
        where p_namespace <> '' and queues.namespace = p_namespace and p_task in ('', queues.task)
        union all
        select * from queen.queues where p_namespace = '' and queues.task = p_task
    ) as queue
    where queen.scope_covers_v1(
          queue.name, (select queen.scope_queues_v1()),
          (select queen.claim_prefixes_v1(queen.scope_queues_v1())))
    limit p_limit;
end
$$;
