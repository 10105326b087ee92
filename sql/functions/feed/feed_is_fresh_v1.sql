-- feed_is_fresh_v1: whether a feed's last step is so recent that its resolved_at may stay.
create or replace function queen.feed_is_fresh_v1(p_state queen.feed_states, p_now timestamptz)
returns boolean
language sql stable
as $$
    select p_state.stepped_at between p_now - interval '250 milliseconds' and p_now;
$$;
