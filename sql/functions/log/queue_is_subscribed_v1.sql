-- queue_is_subscribed_v1: whether some group has a position in every partition of a queue. Always
-- one row.
--
-- An absent group does not count. A group that was removed without its subscription has no such
-- position until its next pop.
-- Tables:     log_groups, those of group_is_absent_v1 (read)
-- Locks:      none
create or replace function queen.queue_is_subscribed_v1(p_queue_id uuid)
returns table (subscribed boolean)
language sql stable
as $$
    select exists (
        select
        from queen.log_groups g
        where g.queue_id = p_queue_id
          and g.cursors_from is not null
          and not queen.group_is_absent_v1(p_queue_id, g.consumer_group)
        offset 0
    );
$$;
