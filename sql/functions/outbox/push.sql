-- push: pushes a message of the default tenant as part of the caller's transaction
-- (docs/recipes/sql-outbox.md).
--
-- Applications call this and push_as, so their names have no version. Their signatures never
-- change, because grants name them.
create or replace function queen.push(
    queue text,
    partition text,
    payload anycompatible,
    transaction_id text default null,
    delay_seconds float8 default null,
    deliver_at timestamptz default null
)
returns uuid
language plpgsql
security definer
set search_path = pg_catalog, pg_temp
as $$
begin
    return queen.push_as(
        queen.tenant_default_v1()::uuid, queue, partition, payload, transaction_id, delay_seconds,
        deliver_at);
end
$$;
