-- group_usage_lock_v1: tries to take the turn of a limited group, which lasts until the commit.
--
-- Returns:    false if another claim has it, or the group is being deleted
-- Algorithm:  the group's row is locked for the foreign key of group_usage, whose check would
--             otherwise wait.
-- Tables:     log_groups (read)
-- Locks, in order: advisory (try), log_groups KEY SHARE SKIP LOCKED: never waits.
create or replace function queen.group_usage_lock_v1(p_queue_id uuid, p_group text)
returns boolean
language plpgsql
as $$
begin
    if not pg_try_advisory_xact_lock(hashtextextended('usage/' || p_queue_id || '/' || p_group, 42))
    then
        return false;
    end if;
    perform
    from queen.log_groups g
    where g.queue_id = p_queue_id and g.consumer_group = p_group
    for key share skip locked;
    return found;
end
$$;
