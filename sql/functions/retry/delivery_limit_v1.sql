-- delivery_limit_v1: the maxDeliveries of a group, with the host's default; NULL = no limit.
create or replace function queen.delivery_limit_v1(p_queue queen.queues, p_group text)
returns int
language sql stable
as $$
    select nullif(
        coalesce(
            (queen.options_in_force_v1(p_queue, p_group)).max_deliveries,
            queen.host_default_v1('max_deliveries')::int),
        0);
$$;
