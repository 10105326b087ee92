-- push_may_share_id_v1: whether a push may wait beside others with its transaction id.
--
-- Algorithm:  an undelayed job of a flow may. Nothing else has an id that the broker has made.
create or replace function queen.push_may_share_id_v1(p_push queen.timer_push)
returns boolean
language sql immutable
as $$
    select p_push.undelayed is true
    and p_push.flow is not null
    and p_push.key <> p_push.message_id::text;
$$;
