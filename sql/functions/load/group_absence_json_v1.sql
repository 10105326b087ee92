-- group_absence_json_v1: the member that reports add to an absent group.
--
-- Returns:    NULL for any other group
-- Tables:     those of group_is_absent_v1 (read)
-- Locks:      none
create or replace function queen.group_absence_json_v1(p_queue_id uuid, p_group text)
returns json
language sql stable
as $$
    select case
        when queen.group_is_absent_v1(p_queue_id, p_group)
            then json_build_object('awaitsFirstPop', true)
    end;
$$;
