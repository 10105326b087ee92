-- push_flow: queen.push for a job with a flow (docs/job-rules.md). Its signature never changes
-- either.
create or replace function queen.push_flow(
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
    return queen.push_flow_as(
        queen.tenant_default_v1()::uuid, queue, payload, flow, transaction_id, delay_seconds,
        deliver_at);
end
$$;
