-- message_dead_letter_v3: dead-letters a message by request, if it is the next one of a group, the
-- one that fails in its batch, or an open job or retry.
--
-- Parameters: p_id  of the dead letter to be; a repeat of the call finds it and is answered as the
--                 first
--             p_partition_id, p_off  the message's place
--             p_message_id, p_txn, p_payload, p_created_at  its snapshot
--             p_error  the reason; '' = the consumer's last error for it, if there is one.
--                 A cursor records only the first nack of a batch, so the error of the next message
--                 may be that of a later one. Then it follows the default reason, on a second line.
--             p_group  whose cursor moves
--             p_end_lease  a live lease is ended instead of refusing the call; NULL = the caller's
--                 route lacks this
--             p_ids  of change_ids_check_v1
-- Returns:    refusal      NULL when it was filed, else why not; a refused call ends no lease
--             redelivered  the other messages of the lease that it ended; NULL = it ended none
--             reason       of the dead letter; NULL if this call filed none
-- Algorithm:  the next message is the first stored one behind the group's cursor; a live lease may
--             hold it, then it is its consumer's. The cursor moves past the one message, an expired
--             lease and the retry state go. Where nobody has consumed yet, the first stored message
--             is the next, and the queue mode is registered, as a first pop does. Where only named
--             groups consume, it is not: a cursor that nobody moves would keep everything pending.
--             For a failing message behind the next one, the cursor stays, and notes it in
--             set_aside. A conflating cursor moves, because it would skip the older ones anyway.
-- Tables:     log_partitions, log_segments (read), log_consumers (update), log_dlq, log_failures
--             (insert); those of log_group_register_v1, job_dead_letter_v1, job_leases_expire_v1,
--             queue_size_forget_absent_v1 and set_aside_pass_v1
-- Locks, in order: those of log_group_register_v1 and log_cursors_ensure_v1, when they are needed;
--             the group's log_consumers row FOR UPDATE; its rows of log_jobs
create or replace function queen.message_dead_letter_v3(
    p_id uuid,
    p_partition_id uuid,
    p_off bigint,
    p_message_id uuid,
    p_txn bytea,
    p_payload bytea,
    p_created_at timestamptz,
    p_error text,
    p_group text,
    p_end_lease boolean,
    p_ids text,
    out refusal text,
    out redelivered bigint,
    out reason text
)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    c_named constant boolean := p_group <> '__QUEUE_MODE__';
    c_cursor constant text := case
        when c_named then 'the group''s cursor'
        else 'the queue-mode cursor'
    end;
    c_not_next constant text :=
        'another message is next: one can be dead-lettered only at ' || c_cursor;
    c_leased constant text := 'the next messages are leased to a consumer';
    c_by_request constant text := 'Moved to the dead-letter queue by request';
    c_job constant uuid := -- change_ids_check_v1 needs a job's own id
        case when queen.job_partition_is_v1(p_partition_id) then p_partition_id end;
    v_cursor queen.log_consumers;
    v_next bigint;
    v_error text;
    v_leased boolean;
    v_group_id bigint;
    v_job queen.log_jobs;
    v_alone boolean; -- it leaves the cursor where it is
    v_settled bigint; -- messages that the cursor passes
begin
    select *
    into p_partition_id, p_off
    from queen.message_served_v1(p_group, queen.job_partition_v1(p_partition_id), p_off);
    if p_partition_id is null then
        refusal := 'the message does not meet the group''s condition, or is not judged yet';
        return;
    end if;

    -- 1. Register the queue mode if nobody has consumed the partition, and the message is a job or
    --    the first stored one.
    perform queen.log_group_register_v1(
        array[part.queue_id], p_groups => '{__QUEUE_MODE__}', p_sub_modes => '{all}',
        p_sub_froms => '{""}', p_conflate => '{null}')
    from queen.log_partition_v1(p_partition_id) as part
    where not c_named
      and not exists (select from queen.present_cursors_v1(part))
      and (queen.job_partition_is_v1(part.id)
           or p_off = (
               select min(segment.base_offset)
               from queen.log_segments segment
               where segment.partition_id = part.id
           ));

    -- 2. Lock the group's cursor. Refuse the call if there is none.
    perform queen.log_cursors_ensure_v1(array[p_partition_id], array[p_group]);
    select *
    into v_cursor
    from queen.log_cursors_lock_v1(array[p_partition_id], array[p_group]);
    if not found then
        refusal := case
            when c_named then 'the group does not consume this partition'
            when exists (
                    select 1
                    from queen.log_partition_v1(p_partition_id) as part,
                         queen.present_cursors_v1(part)
                )
                then 'only named groups consume this partition'
            else c_not_next
        end;
        return;
    end if;
    if v_cursor.set_aside is not null then
        perform queen.set_aside_pass_v1(array[p_partition_id], array[p_group]);
        select * into v_cursor from queen.log_cursor_v1(p_partition_id, p_group);
    end if;

    -- 3. A repeated call finds its dead letter.
    if exists (select 1 from queen.log_dlq letter where letter.id = p_id) then
        return;
    end if;

    -- 4. Lock the message's row of log_jobs, if it has one, and check the ids of the request.
    v_group_id := queen.log_group_id_v1(
        (select catalog.queue_id from queen.log_catalog_v1(p_partition_id) as catalog), p_group);
    select *
    into v_job
    from queen.log_jobs job
    where job.group_id = v_group_id and job.partition_id = p_partition_id and job."offset" = p_off
    for update;
    perform queen.change_ids_check_v1(
        p_ids, p_group, p_queue => null, p_partition => null,
        p_partition_id => coalesce(c_job, p_partition_id));

    -- 5. Decide whether the message may be filed.
    select greatest(segment.base_offset, v_cursor.committed + 1)
    into v_next
    from queen.log_head_v1(p_partition_id, v_cursor.committed + 1) as segment;
    v_alone :=
        v_job.due_at is not null
        or (p_off > v_next and queen.job_cursor_is_v1(p_partition_id, p_group)) is true;
    v_leased := case
        when v_alone
            then queen.job_state_v1(v_job, clock_timestamp()) is not distinct from 'running'
        else queen.lease_is_live_v1(v_cursor, clock_timestamp())
    end;
    refusal := case
        when v_job.due_at = 'infinity' then 'this message is cancelled or a dead letter already'
        when p_off <= v_cursor.committed and not v_alone then c_cursor || ' is past this message'
        when v_cursor.set_aside @> p_off and not v_alone then 'this message is set aside already'
        when v_leased and p_end_lease is null then c_leased
        when v_leased and not p_end_lease
            then c_leased || ': wait, or have an admin send endLease:true'
        when v_alone or p_off = v_next then null
        when (p_off > v_next and p_off = queen.cursor_failing_v1(v_cursor)) is not true
            then c_not_next
    end;
    if refusal is not null then
        return;
    end if;
    if (v_cursor.last_error)."offset" = p_off then
        v_error := nullif((v_cursor.last_error).error, '');
    end if;
    if p_off = v_next and queen.delivery_size_v1(v_cursor, v_next) > 1 then
        v_error := c_by_request || E'\nThe error of its batch: ' || v_error;
    end if;
    reason := coalesce(nullif(p_error, ''), nullif(v_job.last_error, ''), v_error, c_by_request);

    -- 6. File an open job or retry, or a job beyond the next one, without moving the cursor.
    if v_alone then
        redelivered := case when v_leased then 0 end;
        perform queen.job_dead_letter_v1(
            v_cursor, v_group_id, v_job, p_off, reason, p_message_id, p_txn, p_payload, p_id,
            p_created_at);
        return;
    end if;

    -- 7. Otherwise end the lease, file the message, and move the cursor past it if it can.
    v_settled := case
        when p_off = v_next or v_cursor.lease_conflated then p_off - v_next + 1
        else 0
    end;
    redelivered := case
        when not v_leased then null
        when queen.lease_is_retry_v1(v_cursor)
            then queen.job_leases_expire_v1(v_cursor, v_group_id, p_dry_run => false)
        when v_settled > 0 then queen.delivery_size_v1(v_cursor, p_off + 1)
        else queen.delivery_size_v1(v_cursor, v_next) - (p_off <= v_cursor.batch_end)::int
    end;
    perform queen.dlq_insert_v1(
        v_cursor, p_off, reason, v_cursor.batch_retry_count, p_message_id, p_txn, p_payload, p_id,
        p_created_at,
        case
            when p_off in (v_cursor.attempt_offset, queen.cursor_failing_v1(v_cursor))
                then v_cursor.attempt_count
            else 0
        end);
    perform queen.queue_size_forget_absent_v1(p_partition_id, p_group);
    update queen.log_consumers consumer
    set (batch_end, worker_id, lease_expires_at, lease_acquired_at, handoff_from, released_at,
         committed, batch_retry_count, attempt_offset, attempt_count, expiries)
            = (
                select *
                from queen.cursor_reset_v1(
                    clock_timestamp(),
                    case when v_settled > 0 then p_off else consumer.committed end)
            ),
        set_aside = case
            when v_settled > 0 then consumer.set_aside
            else coalesce(consumer.set_aside, '{}') + int8multirange(int8range(p_off, p_off, '[]'))
        end,
        last_change = nextval('queen.log_cursor_changes'),
        total_consumed = consumer.total_consumed + v_settled,
        consumption = queen.cursor_consumption_v1(row(consumer.*), clock_timestamp(), v_settled),
        last_error = queen.nack_error_v1(consumer.last_error, p_off),
        shelved = queen.log_unshelve_v1(row(consumer.*))
    where consumer.partition_id = p_partition_id
      and consumer.consumer_group = p_group
      and consumer.generation = v_cursor.generation;
    perform queen.set_aside_pass_v1(array[p_partition_id], array[p_group]);
end
$$;
