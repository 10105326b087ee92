-- pop_if_labelled_v1: disarms the claims whose queue has lost the labels by which a host has found
-- it.
--
-- Parameters: p_values, p_queues, p_namespaces, p_tasks  by claim; '' = any label;
--                 a NULL namespace = the claim has named its queue
-- Returns:    p_values, with p_otherwise for those claims
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.pop_if_labelled_v1(
    p_values text[], p_otherwise text, p_queues text[], p_namespaces text[], p_tasks text[]
)
returns text[]
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
begin
    for i in 1 .. cardinality(p_values) loop
        continue when p_namespaces[i] is null;
        if not exists (
                select
                from queen.queues q, queen.pop_has_labels_v1(q, p_namespaces[i], p_tasks[i])
                where q.name = p_queues[i]
            )
        then
            p_values[i] := p_otherwise;
        end if;
    end loop;
    return p_values;
end
$$;
