-- push_flow_as: queen.push_flow for any tenant.
create or replace function queen.push_flow_as(
    tenant uuid,
    queue text,
    payload anycompatible,
    flow jsonb,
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
        p_flow => queen.outbox_flow_v1(flow));
end
$$;
