-- outbox_add_v1: the one insert behind queen.add, queen.push and their other forms.
--
-- It runs in the application's transaction. It must not read the outbox: serializable callers would
-- conflict there.
--
-- Parameters: p_payload  json, jsonb or text. Other types are refused before any cast, because a
--                 cast may be the caller's code, and would run here with the owner's rights.
--             p_deliver_at  of outbox_deliver_at_v1; p_flow  of outbox_flow_v1; p_trailer  of
--                 outbox_trailer_v1
--             p_options  those of queen.add, which outbox_options_v1 has checked; NULL = a form of
--                 queen.push
-- Returns:    the message id
-- Algorithm:  a row with a unique key or a flow always gets a time, so that outbox_delay_v2 makes
--             it a timer. That claims the key after the caller's commit, so a job that has not
--             started by then sees its changes.
-- Tables:     queues, log_timers, push_receipts, system_state (read), outbox (insert), those of
--             push_fired_is_held_v1
-- Locks:      none but the new row
create or replace function queen.outbox_add_v1(
    p_tenant uuid,
    p_queue text,
    p_payload anycompatible,
    p_transaction_id text,
    p_deliver_at timestamptz,
    p_partition text default null,
    p_unique_key text default null,
    p_flow jsonb default null,
    p_trailer text default '',
    p_options jsonb default null
)
returns uuid
language plpgsql
as $$
declare
    c_id constant uuid := queen.uuid_v7_v1();
    c_id_field constant text := case
        when p_options is null then 'transaction_id'
        else 'transactionId'
    end;
    -- outbox_read_v1 then creates a missing queue
    c_job_queue constant boolean := p_options ->> 'jobQueue';
    c_keyed constant boolean := p_unique_key is not null or p_flow is not null;
    c_deliver_at constant timestamptz := coalesce(
        p_deliver_at, case when c_keyed then statement_timestamp() end);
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
    -- 1. Check the arguments, and that the queue and the disk can take the message.
    if p_tenant is null then
        raise exception 'tenant is required' using errcode = '22023';
    end if;
    if pg_typeof(p_payload) <> all ('{json,jsonb,text,varchar}'::regtype[]) then
        raise exception 'payload must be json, jsonb or text, found %', pg_typeof(p_payload)
            using errcode = '22023';
    end if;
    v_payload :=
        queen.outbox_field_v1('payload', btrim(p_payload::text, e' \t\r\n'), 16 << 20)::json;
    v_queue := queen.outbox_field_v1('queue', p_queue, 512);
    v_queue := queen.name_stored_v1(p_tenant::text, v_queue); -- inlined only with a plain argument
    select queues.id, queues.encryption_enabled
    into v_queue_id, v_encrypted
    from queen.queues
    where queues.name = v_queue;
    if v_encrypted then
        raise exception 'queue "%" is encrypted, and the database has no key: push over HTTP',
            p_queue
            using errcode = '22023';
    end if;
    -- The keeper sets this in the private cluster (app/keeper/headroom.c).
    if current_setting('queen.storage_full', true) = 'on' then
        raise exception 'storage_full: the disk is nearly full' using errcode = '53100';
    end if;
    v_partition := queen.outbox_field_v1('partition', coalesce(p_partition, 'Default'), 512);
    v_transaction_id := queen.outbox_field_v1(
        c_id_field,
        coalesce(nullif(p_transaction_id, ''), c_id::text),
        case when c_deliver_at is null then 1024 else 512 end);

    -- 2. A row with a time becomes a timer. Check that timers are on.
    if c_deliver_at is not null then
        if not queen.switch_is_on_v1('timers_schedule_enabled') then
            raise exception 'timers_disabled: scheduling of timers is switched off'
                using errcode = 'QS001';
        end if;
        v_digest := queen.push_digest_v1(v_partition, v_transaction_id);

        -- 3. Note whether a consumer holds the original now. One that postpones its job may ack
        --    before the keeper reads this row.
        if p_transaction_id <> '' and c_deliver_at > statement_timestamp() then
            select *
            into v_receipt
            from queen.push_receipts receipt
            where receipt.queue_id = v_queue_id and receipt.digest = v_digest;
            v_held := queen.push_fired_is_held_v1(
                v_queue_id, v_queue, v_partition,
                coalesce(v_receipt.hash, v_receipt.undelayed_hash), v_receipt.delivered_at,
                p_undelayed => v_receipt.undelayed_hash is not null);
        end if;
    end if;

    -- 4. Without a job queue, refuse a flow and a unique key. The keeper may create one.
    if c_job_queue and v_queue_id is null then
        null;
    elsif p_flow is not null then
        perform queen.flow_queue_check_v1(v_queue);
    elsif p_unique_key is not null and queen.queue_spread_v1(v_queue) >= 0 then
        raise exception 'unique_key needs a job queue, and "%" is none: '
            'configure it with the profile "jobs" first',
            p_queue
            using errcode = '22023';
    end if;

    -- 5. Insert the row. The notification wakes the keeper when the caller commits.
    insert into queen.outbox (
        message_id, queue, partition, transaction_id, payload, deliver_at, original_held,
        unique_key, flow, undelayed, job_queue)
    values (c_id, v_queue, v_partition, v_transaction_id, v_payload || p_trailer, c_deliver_at,
            v_held, p_unique_key, p_flow,
            case when c_keyed then p_deliver_at is null end,
            c_job_queue);
    if current_setting('queen.notify', true) is distinct from 'off' then
        notify queen_outbox;
    end if;
    return c_id;
end
$$;
