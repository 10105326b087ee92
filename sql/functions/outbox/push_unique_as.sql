-- push_unique_as: queen.push_unique for any tenant.
create or replace function queen.push_unique_as(
    tenant uuid,
    queue text,
    unique_key text,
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
    return queen.outbox_add_v1(
        tenant, queue, payload, transaction_id,
        queen.outbox_deliver_at_v1(delay_seconds, deliver_at),
        p_unique_key => queen.outbox_field_v1('unique_key', unique_key, 1024));
end
$$;
