-- pop_may_have_work_v1: whether a search of a group's queue could find anything, or say more than
-- that nothing is pending.
--
-- Returns:    one row or none
-- Tables:     log_groups, those of log_listed_v1 (read)
-- Locks:      none
create or replace function queen.pop_may_have_work_v1(p_queue_id uuid, p_group text)
returns table (found boolean)
language sql stable
as $$
    select true
    from queen.log_group_v1(p_queue_id, p_group) as g
    where g.seeding or (select true from queen.log_listed_v1(p_queue_id, g.id) limit 1);
$$;
