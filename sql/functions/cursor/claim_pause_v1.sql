-- claim_pause_v1: 'paused' if the queue is paused, 'group_paused' if only the group is, else NULL.
-- A filtered group pauses in its hidden queue, so its place goes on and its depth stays right.
create or replace function queen.claim_pause_v1(p_queue queen.queues, p_group text)
returns text
language sql immutable
as $$
    select case
        when p_queue.paused and queen.group_is_filter_place_v1(p_group) is not true then 'paused'
        when p_group = any (p_queue.paused_groups) then 'group_paused'
    end;
$$;
