-- flow_key_v1: a key's row of flow_keys, without the changes that the step has not counted yet.
--
-- Tables:     flow_keys (read)
-- Locks:      none
create or replace function queen.flow_key_v1(p_key text)
returns setof queen.flow_keys
language sql stable
as $$
    select k.*
    from queen.flow_keys k
    where k.key = p_key collate "C"
    order by k.written_at desc
    limit 1;
$$;
