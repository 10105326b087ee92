-- claim_is_restricted_v1: whether a pause or a limit applies to a group, so that claim_room_v1 must
-- be asked. Never NULL.
create or replace function queen.claim_is_restricted_v1(p_queue queen.queues, p_group text)
returns boolean
language sql immutable
as $$
    select queen.claim_is_limited_v1(p_queue, p_group)
    or queen.claim_pause_v1(p_queue, p_group) is not null;
$$;
