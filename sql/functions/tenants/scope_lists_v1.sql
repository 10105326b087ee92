-- scope_lists_v1: whether visible_queues_v1 has the queue with this stored name. It is for a walk
-- in steps, which must also count the queues that it skips.
create or replace function queen.scope_lists_v1(p_stored text)
returns boolean
language sql stable
as $$
    select not queen.name_is_filter_v1(p_stored) and queen.scope_has_v1(p_stored);
$$;
