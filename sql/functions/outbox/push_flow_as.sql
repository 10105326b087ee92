-- push_flow_as: queen.push_flow for any tenant.
--
-- Algorithm:  the row always gets a time, so that outbox_delay_v2 makes it a timer.
-- Tables:     outbox (update), queues (read), those of push_as
-- Locks:      none but the new row
create or replace function queen.push_flow_as(tenant uuid, queue text, payload anycompatible, flow jsonb,
                                              transaction_id text default null, delay_seconds float8 default null,
                                              deliver_at timestamptz default null)
returns uuid
language plpgsql
security definer
set search_path = pg_catalog, pg_temp
as $$
declare
    c_flow constant jsonb := queen.outbox_flow_v1(flow);
    c_deliver_at constant timestamptz := queen.outbox_deliver_at_v1(delay_seconds, deliver_at);
    c_id constant uuid := queen.push_as(tenant, queue, null, payload, transaction_id, null,
                                        coalesce(c_deliver_at, now()));
    c_row constant bigint := currval('queen.outbox_id_seq');
begin
    perform queen.flow_queue_check_v1(queen.name_stored_v1(tenant::text, queue));
    update queen.outbox o set flow = c_flow, undelayed = c_deliver_at is null where o.id = c_row;
    return c_id;
end
$$;
