-- rate_window_v1: how long a delivery counts towards the queue's rateLimit; NULL = it has none.
create or replace function queen.rate_window_v1(p_queue queen.queues)
returns interval
language sql immutable
as $$
    select make_interval(secs => (p_queue.rate_limit ->> 'perSeconds')::int);
$$;
