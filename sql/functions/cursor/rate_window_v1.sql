-- rate_window_v1: how long a delivery counts towards a group's rateLimit; NULL = it has none.
create or replace function queen.rate_window_v1(p_queue queen.queues, p_group text)
returns interval
language sql immutable
as $$
    select make_interval(
        secs => ((queen.options_in_force_v1(p_queue, p_group)).rate_limit ->> 'perSeconds')::int);
$$;
