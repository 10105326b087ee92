-- pop_labelled_queues_v1: the caller's queues in a namespace or task, in no order.
--
-- Parameters: p_namespace, p_task  '' = any, but not both
-- Returns:    the stored name, and the priority
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.pop_labelled_queues_v1(p_namespace text, p_task text, p_limit int)
returns table (name text, rank int)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
begin
    if p_namespace <> '' then
        return query
        select q.name, q.priority
        from queen.queues q
        where q.namespace = p_namespace and p_task in ('', q.task) and queen.scope_has_v1(q.name)
        limit p_limit;
    else
        return query
        select q.name, q.priority
        from queen.queues q
        where q.task = p_task and queen.scope_has_v1(q.name)
        limit p_limit;
    end if;
end
$$;
