-- shown_active_v1: the partitions of a visible queue in which some group is not at rest.
--
-- Tables:     those of log_active_v1 and filter_active_v1 (read)
-- Locks:      none
create or replace function queen.shown_active_v1(p_queue_id uuid)
returns table (id uuid)
language sql stable
as $$
    select active.id from queen.log_active_v1(p_queue_id) as active
    union
    select active.id from queen.filter_active_v1(p_queue_id) as active;
$$;
