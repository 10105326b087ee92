-- group_is_shown_v1: whether a group has a page in a queue: it is subscribed, is paused, or has
-- a cursor or options. A group that was removed from a large queue keeps its row in log_groups for
-- a while.
--
-- Tables:     log_groups, those of groups_idle_v1, log_active_v1 and cursor_lag_v1 (read)
-- Locks:      none
create or replace function queen.group_is_shown_v1(p_queue queen.queues, p_group text)
returns boolean
language plpgsql stable
as $$
declare
    v_group queen.log_groups;
begin
    select * into v_group from queen.log_group_v1(p_queue.id, p_group);
    if v_group.cursors_from is not null
        or p_group = any (p_queue.paused_groups)
        or p_queue.group_overrides ? p_group
    then
        return true;
    elsif v_group.id is null then
        return false;
    end if;
    return exists (
            select
            from queen.groups_idle_v1(p_queue.id) as resting
            where resting.consumer_group = p_group and resting.cursors > 0
        )
        or exists (
            select
            from queen.log_active_v1(p_queue.id) as active, queen.cursor_lag_v1(active.id, p_group)
        );
end
$$;
