-- parked_group_key_v1: a group's key in parked_minute.latest_by_group.
--
-- It has no id of the group, because a paused group can wait before it has one. It has no name,
-- because the row outlasts the group.
create or replace function queen.parked_group_key_v1(p_queue_id uuid, p_group text)
returns text
language sql immutable
as $$
    select to_hex(hashtextextended(p_queue_id::text || p_group, 0));
$$;
