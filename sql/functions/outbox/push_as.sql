-- push_as: queen.push for any tenant. It is a function of its own so that it needs a grant of its own.
--
-- Parameters: payload  json, jsonb or text. Other types are refused before any cast, because a cast may be
--                      the caller's code, and would run here with the owner's rights.
-- Returns:    the message id
-- Tables:     queues, log_timers, push_receipts, system_state (read), outbox (insert), those of push_fired_is_held_v1
-- Locks:      none but the new row
create or replace function queen.push_as(tenant uuid, queue text, partition text, payload anycompatible,
                                         transaction_id text default null, delay_seconds float8 default null,
                                         deliver_at timestamptz default null)
returns uuid
language plpgsql
security definer
set search_path = pg_catalog, pg_temp
as $$
declare
    c_id constant uuid := queen.uuid_v7_v1();
    c_deliver_at constant timestamptz := queen.outbox_deliver_at_v1(delay_seconds, deliver_at);
    v_partition text;
    v_transaction_id text;
    v_queue text;
    v_payload text;
    v_queue_id uuid;
    v_encrypted boolean;
    v_digest bytea;
    v_receipt queen.push_receipts;
    v_held boolean;
begin
    if tenant is null then
        raise exception 'tenant is required' using errcode = '22023';
    end if;
    if pg_typeof(payload) <> all ('{json,jsonb,text,varchar}'::regtype[]) then
        raise exception 'payload must be json, jsonb or text, found %', pg_typeof(payload) using errcode = '22023';
    end if;
    v_payload := queen.outbox_field_v1('payload', btrim(payload::text, e' \t\r\n'), 16 << 20)::json;
    v_queue := queen.outbox_field_v1('queue', queue, 512);
    v_queue := queen.name_stored_v1(tenant::text, v_queue); -- inlined only with a plain argument
    select q.id, q.encryption_enabled into v_queue_id, v_encrypted from queen.queues q where q.name = v_queue;
    if v_encrypted then
        raise exception 'queue "%" is encrypted, and the database has no key: push over HTTP', queue
            using errcode = '22023';
    end if;
    -- The keeper sets this in the private cluster (app/keeper/headroom.c).
    if current_setting('queen.storage_full', true) = 'on' then
        raise exception 'storage_full: the disk is nearly full' using errcode = '53100';
    end if;
    v_partition := queen.outbox_field_v1('partition', coalesce(partition, 'Default'), 512);
    v_transaction_id := queen.outbox_field_v1('transaction_id', coalesce(nullif(transaction_id, ''), c_id::text),
                                              case when c_deliver_at is null then 1024 else 512 end);
    if c_deliver_at is not null then
        if not queen.switch_is_on_v1('timers_schedule_enabled') then
            raise exception 'timers_disabled: scheduling of timers is switched off' using errcode = 'QS001';
        end if;
        v_digest := queen.push_digest_v1(v_partition, v_transaction_id);
        perform from queen.log_timers t
        where t.queue = v_queue and t.timer_key = v_transaction_id and t.push_digest is distinct from v_digest;
        if found then
            raise exception 'transaction_id "%" is the key of a waiting timer for another partition or message',
                v_transaction_id using errcode = '22023';
        end if;
        -- A consumer that postpones its job may ack before the keeper reads this row.
        if transaction_id <> '' and v_partition = 'Default' and c_deliver_at > statement_timestamp() then
            select * into v_receipt from queen.push_receipts r where r.queue_id = v_queue_id and r.digest = v_digest;
            v_held := queen.push_fired_is_held_v1(v_queue_id, v_queue, v_partition, v_receipt.undelayed_hash,
                                                  v_receipt.delivered_at, p_undelayed => true);
        end if;
    end if;
    insert into queen.outbox (message_id, queue, partition, transaction_id, payload, deliver_at, original_held)
    values (c_id, v_queue, v_partition, v_transaction_id, v_payload, c_deliver_at, v_held);
    if current_setting('queen.notify', true) is distinct from 'off' then
        notify queen_outbox;
    end if;
    return c_id;
end
$$;
