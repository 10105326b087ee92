-- spread_in_effect_v1: where a queue's messages for Default go: into so many partitions, into the
-- job partition (-1), or stay (0).
create or replace function queen.spread_in_effect_v1(p_spread int, p_lease_scope text)
returns int
language sql immutable
as $$
    select case when p_spread > 0 then p_spread when p_lease_scope = 'message' then -1 else 0 end;
$$;
