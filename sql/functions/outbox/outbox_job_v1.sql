-- outbox_job_v1: a job that is still in the outbox, in the columns of job_get_v1.
--
-- Parameters: p_queue  a stored name; the queue need not exist yet. p_partition  '' = any
-- Returns:    no row if there is none. Of several with the id, the first, because the others may be
--             its duplicates.
--             source  'timer' if the row will become one, which is the same in all groups
-- Tables:     outbox, queues, those of job_groups_v1 (read)
-- Locks:      none
create or replace function queen.outbox_job_v1(
    p_queue text, p_transaction_id text, p_partition text
)
returns table (
    source text,
    id uuid,
    number bigint,
    status text,
    partition text,
    partition_id uuid,
    "offset" bigint,
    created_at timestamptz,
    blob bytea,
    index int,
    message_id uuid,
    txn bytea,
    payload bytea,
    groups text,
    history text,
    result bytea,
    progress bytea
)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    v_row queen.outbox;
    v_queue queen.queues;
    v_state text;
    v_flow jsonb;
begin
    -- 1. Find the first row with the id.
    select *
    into v_row
    from queen.outbox
    where outbox.queue = p_queue collate "C"
      and outbox.transaction_id = p_transaction_id collate "C"
      and p_partition in ('', outbox.partition)
      and queen.scope_has_v1(p_queue)
    order by outbox.id + 0 -- not along the primary key
    limit 1;
    if not found then
        return;
    end if;

    -- 2. Derive the job's state, and what it waits for in its flow.
    select * into v_queue from queen.queues where queues.name = p_queue;
    v_state := case
        when v_row.deliver_at > now() then 'scheduled'
        when v_row.flow ?| '{concurrency,after}' then 'held'
        when v_queue.delayed_processing > 0 then 'scheduled'
        else 'ready'
    end;
    v_flow := jsonb_strip_nulls(
        (v_row.flow - 'strict')
            || jsonb_build_object(
                'waitsFor', case
                    when v_state <> 'held' then null
                    when v_row.flow ? 'after' then 'jobs'
                    else 'place'
                end));

    -- 3. Render its status. The names of the columns are the JSON keys.
    select queen.json_extend_v1(
        row_to_json(job_status),
        case when v_flow is not null then json_build_object('flow', v_flow) end)
    into status
    from (
        select v_state as state,
               0 as attempts,
               null as "lastError",
               queen.time_text_v1(
                   case when v_row.deliver_at > now() then v_row.deliver_at end)::json as "runAt",
               null as "startedAt",
               null as "leaseExpiresAt",
               null as "failedAt",
               null as "cancelledAt",
               null as "retriesLeft",
               null as "dlqId",
               null as reason,
               false as "canCancel",
               null as "endedAt",
               null as "durationMs"
    ) as job_status;

    -- 4. Give every group that status.
    select coalesce(
        json_agg(
            queen.json_extend_v1(
                json_build_object('consumerGroup', job_group.consumer_group), status::json)
            order by job_group.consumer_group),
        '[]')
    into groups
    from queen.job_groups_v1(v_queue.id) as job_group
    where queen.group_is_visible_v1(job_group.consumer_group);

    -- 5. Fill in the message. The columns of a place in the log stay NULL.
    source := case when v_row.deliver_at is null then 'outbox' else 'timer' end;
    partition := v_row.partition;
    created_at := v_row.pushed_at;
    message_id := v_row.message_id;
    txn := convert_to(v_row.transaction_id, 'UTF8');
    payload := convert_to(v_row.payload, 'UTF8');
    history := '[]';
    return next;
end
$$;
