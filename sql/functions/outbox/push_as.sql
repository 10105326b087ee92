-- push_as: queen.push for any tenant. It is a function of its own so that it needs a grant of its
-- own.
create or replace function queen.push_as(
    tenant uuid,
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
    return queen.outbox_add_v1(
        tenant, queue, payload, transaction_id,
        queen.outbox_deliver_at_v1(delay_seconds, deliver_at),
        p_partition => partition);
end
$$;
