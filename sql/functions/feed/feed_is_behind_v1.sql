-- feed_is_behind_v1: whether a feed's last step has left committed segments without a position.
create or replace function queen.feed_is_behind_v1(p_state queen.feed_states)
returns boolean
language sql immutable
as $$
    select p_state.walk_queue_id is not null or p_state.backlog_from is not null;
$$;
