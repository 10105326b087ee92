-- queues_limited_v1: queues_limited_v2 without the limits, for hosts of the previous release.
create or replace function queen.queues_limited_v1(p_digest bigint)
returns table (digest bigint, name text)
language sql stable
as $$
    select l.digest, l.name from queen.queues_limited_v2(p_digest) as l;
$$;
