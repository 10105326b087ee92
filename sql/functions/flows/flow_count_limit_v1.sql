-- flow_count_limit_v1: the number at which reports stop counting the jobs of flows.
create or replace function queen.flow_count_limit_v1()
returns bigint
language sql immutable
as $$
    select 10000::bigint;
$$;
