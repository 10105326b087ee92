-- lock_permit_of_v1: locks a permit for the holder of a token.
--
-- Returns:    its row, or no row if the token does not stand for it
-- Algorithm:  a token stands for the permit if it is the current one, or if only repeats of the
--             last renewal have replaced it, because the holder may not have heard their answers.
--             The token that the last renewal sent counts too, if p_renews.
-- Tables:     kv (read)
-- Locks:      the permit
create or replace function queen.lock_permit_of_v1(
    p_ns text, p_key text, p_token bigint, p_renews boolean
)
returns setof queen.kv
language sql
as $$
    select k.*
    from (
        select *
        from queen.kv x
        where x.namespace = p_ns and x.key = p_key
        order by x.generation desc
        limit 1
        for update
    ) as k
    where k.version = p_token
      or k.version = k.renewed_to
      and (p_token = any (k.renewed_via) or p_renews and p_token = k.renewed_from);
$$;
