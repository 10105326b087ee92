-- scope_lists_v1: whether a list of queues or of their messages has the queue with this stored
-- name. The hidden queue of a filtered group shows only in reports about groups.
create or replace function queen.scope_lists_v1(p_stored text)
returns boolean
language sql stable
as $$
    select not queen.name_is_filter_v1(p_stored) and queen.scope_has_v1(p_stored);
$$;
