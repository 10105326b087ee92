-- queue_is_subscribed_v1: whether some group has a position in every partition of a queue. Always
-- one row.
--
-- A group that only a seek has made has no such position before its first pop, nor has one that was
-- removed without its subscription and has not popped since.
-- Tables:     log_groups (read)
-- Locks:      none
create or replace function queen.queue_is_subscribed_v1(p_queue_id uuid)
returns table (subscribed boolean)
language sql stable
as $$
    select exists (
        select
        from queen.log_groups g
        where g.queue_id = p_queue_id and g.cursors_from is not null
        offset 0
    );
$$;
