-- push_unique_as: queen.push_unique for any tenant.
--
-- Algorithm:  the row always gets a time, so that outbox_delay_v2 claims its key. That is after the caller's commit, so a job
--             that has not started by then sees the caller's changes.
-- Tables:     outbox (update), queues (read), those of push_as
-- Locks:      none but the new row
create or replace function queen.push_unique_as(tenant uuid, queue text, unique_key text, payload anycompatible,
                                                transaction_id text default null, delay_seconds float8 default null,
                                                deliver_at timestamptz default null)
returns uuid
language plpgsql
security definer
set search_path = pg_catalog, pg_temp
as $$
declare
    c_key constant text := queen.outbox_field_v1('unique_key', unique_key, 1024);
    c_deliver_at constant timestamptz := queen.outbox_deliver_at_v1(delay_seconds, deliver_at);
    c_id constant uuid := queen.push_as(tenant, queue, null, payload, transaction_id, null, coalesce(c_deliver_at, now()));
    c_row constant bigint := currval('queen.outbox_id_seq');
begin
    update queen.outbox o set unique_key = c_key, undelayed = c_deliver_at is null where o.id = c_row;
    if queen.queue_spread_v1(queen.name_stored_v1(tenant::text, queue)) >= 0 then
        raise warning 'unique_key applies only to jobs without a partition, and "%" is not a job queue yet', queue;
    end if;
    return c_id;
end
$$;
