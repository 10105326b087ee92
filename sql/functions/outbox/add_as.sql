-- add_as: queen.add for any tenant. It is a function of its own so that it needs a grant of its
-- own.
create or replace function queen.add_as(
    tenant uuid, queue text, payload anycompatible, options jsonb default '{}'
)
returns uuid
language plpgsql
security definer
set search_path = pg_catalog, pg_temp
as $$
declare
    c_item constant record := queen.outbox_options_v1(options);
begin
    return queen.outbox_add_v1(
        tenant, queue, payload, c_item.transaction_id, c_item.deliver_at,
        p_partition => c_item.partition,
        p_unique_key => c_item.unique_key,
        p_flow => c_item.flow,
        p_trailer => c_item.trailer,
        p_options => coalesce(options, '{}'));
end
$$;
