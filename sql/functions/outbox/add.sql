-- add: adds a message of the default tenant as part of the caller's transaction
-- (docs/recipes/sql-outbox.md).
--
-- Its signature never changes, because grants name it. A new feature is a new member of `options`.
create or replace function queen.add(queue text, payload anycompatible, options jsonb default '{}')
returns uuid
language plpgsql
security definer
set search_path = pg_catalog, pg_temp
as $$
begin
    return queen.add_as(queen.tenant_default_v1()::uuid, queue, payload, options);
end
$$;
