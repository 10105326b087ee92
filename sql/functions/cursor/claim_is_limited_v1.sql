-- claim_is_limited_v1: whether maxConcurrency or a rate limit applies to a group. Never NULL.
-- The limits of a filtered group count its matches, so its place has none.
create or replace function queen.claim_is_limited_v1(p_queue queen.queues, p_group text)
returns boolean
language sql immutable
as $$
    select (((queen.options_in_force_v1(p_queue, p_group)).max_concurrency > 0
             or (queen.options_in_force_v1(p_queue, p_group)).rate_limit is not null)
            and queen.group_is_filter_place_v1(p_group) is not true) is true;
$$;
