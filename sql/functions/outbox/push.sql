-- push: pushes a message of the default tenant as part of the caller's transaction (docs/recipes/sql-outbox.md).
--
-- Applications call this and push_as, so their names have no version and their parameters must not change.
create or replace function queen.push(queue text, partition text, payload anycompatible,
                                      transaction_id text default null)
returns uuid
language plpgsql
security definer
set search_path = pg_catalog, pg_temp
as $$
begin
    return queen.push_as(queen.tenant_default_v1()::uuid, queue, partition, payload, transaction_id);
end
$$;
revoke execute on function queen.push(text, text, anycompatible, text) from public;
