-- ephemeral_names_v1: the stored names of all tenants' queues, declared or in use.
--
-- Tables:     ephemeral_declarations, ephemeral_queues (read)
-- Locks:      none
create or replace function queen.ephemeral_names_v1()
returns table (name text, tier text)
language sql stable
as $$
    select d.name, 'declared'
    from queen.ephemeral_declarations d
    union all
    select q.name, 'implicit'
    from queen.ephemeral_queues q
    where not exists (select 1 from queen.ephemeral_declarations d where d.name = q.name);
$$;
