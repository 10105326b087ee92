-- flow_resting_v1: a key's first rows in the list `rest`.
--
-- Tables:     flow_jobs (read)
-- Locks:      none
create or replace function queen.flow_resting_v1(p_key queen.flow_keys, p_limit bigint)
returns table (tid tid, message_id uuid, listed_at timestamptz)
language sql stable
as $$
    select f.ctid, f.message_id, f.listed_at
    from queen.flow_jobs f
    where f.key = p_key.key and f.watch = 'rest' and f.listed_at >= p_key.rests_since
    order by f.listed_at
    limit p_limit;
$$;
