-- claim_is_restricted_v1: whether a pause or a limit applies to a group, so that claim_room_v1 must
-- be asked. Never NULL. The limits of a filtered group count its matches, so its place has none.
create or replace function queen.claim_is_restricted_v1(p_queue queen.queues, p_group text)
returns boolean
language sql immutable
as $$
    select (((queen.options_in_force_v1(p_queue, p_group)).max_concurrency > 0
             or (queen.options_in_force_v1(p_queue, p_group)).rate_limit is not null)
            and queen.group_is_filter_place_v1(p_group) is not true
            or queen.claim_pause_v1(p_queue, p_group) is not null) is true;
$$;
