-- push_unique: queen.push for a job with a uniqueKey (docs/jobs.md). Its signature never changes
-- either.
create or replace function queen.push_unique(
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
    return queen.push_unique_as(
        queen.tenant_default_v1()::uuid, queue, unique_key, payload, transaction_id, delay_seconds,
        deliver_at);
end
$$;
