-- message_dead_letter_v3: dead-letters a message by request, if it is the next one of a group, or
-- an open job or retry.
--
-- Parameters: p_id  of the dead letter to be; a repeat of the call finds it and is answered as the
--                 first
--             p_partition_id, p_off  the message's place
--             p_message_id, p_txn, p_payload, p_created_at  its snapshot
--             p_error  the reason
--             p_group  whose cursor moves
--             p_end_lease  a live lease is ended instead of refusing the call; NULL = the caller's
--                 route lacks this
--             p_ids  of change_ids_check_v1
-- Returns:    refusal      NULL when it was filed, else why not; a refused call ends no lease
--             redelivered  the other messages of the lease that it ended; NULL = it ended none
-- Algorithm:  the next message is the first stored one behind the group's cursor; a live lease may
--             hold it, then it is its consumer's. The cursor moves past the one message, an expired
--             lease and the retry state go. Where nobody has consumed yet, the first stored message
--             is the next, and the queue mode is registered, as a first pop does. Where only named
--             groups consume, it is not: a cursor that nobody moves would keep everything pending.
-- Tables:     log_partitions, log_segments (read), log_consumers (update), log_dlq, log_failures
--             (insert); those of log_group_register_v1, job_dead_letter_v1 and job_leases_expire_v1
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
    p_ids text default '',
    out refusal text,
    out redelivered bigint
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
    c_asked_id constant uuid := p_partition_id;
    v_row queen.log_consumers;
    v_next bigint;
    v_leased boolean;
    v_group_id bigint;
    v_job queen.log_jobs;
    v_alone boolean; -- it leaves the cursor where it is
begin
    p_partition_id := queen.job_partition_v1(p_partition_id);
    perform queen.log_group_register_v1(
        array[p.queue_id], '{__QUEUE_MODE__}', '{all}', '{""}', '{null}')
    from queen.log_partition_v1(p_partition_id) as p
    where not c_named
      and not exists (select from queen.log_cursors_v1(p))
      and (queen.job_partition_is_v1(p.id)
           or p_off = (
               select min(s.base_offset)
               from queen.log_segments s
               where s.partition_id = p.id
           ));
    perform queen.log_cursors_ensure_v1(array[p_partition_id], array[p_group]);
    select *
    into v_row
    from queen.log_cursors_lock_v1(array[p_partition_id], array[p_group]);
    if not found then
        refusal := case
            when c_named then 'the group does not consume this partition'
            when exists (
                    select 1
                    from queen.log_partition_v1(p_partition_id) as p, queen.log_cursors_v1(p)
                )
                then 'only named groups consume this partition'
            else c_not_next
        end;
        return;
    end if;
    if exists (select 1 from queen.log_dlq d where d.id = p_id) then
        return;
    end if;
    v_group_id := queen.log_group_id_v1(
        (select k.queue_id from queen.log_catalog_v1(p_partition_id) as k), p_group);
    select *
    into v_job
    from queen.log_jobs j
    where j.group_id = v_group_id and j.partition_id = p_partition_id and j."offset" = p_off
    for update;
    perform queen.change_ids_check_v1(p_ids, p_group, null, null, c_asked_id);
    select greatest(h.base_offset, v_row.committed + 1)
    into v_next
    from queen.log_head_v1(p_partition_id, v_row.committed + 1) as h;
    v_alone :=
        v_job.due_at is not null
        or (p_off > v_next and queen.job_cursor_is_v1(p_partition_id, p_group)) is true;
    v_leased := case
        when v_alone
            then queen.job_state_v1(v_job, clock_timestamp()) is not distinct from 'running'
        else queen.lease_is_live_v1(v_row, clock_timestamp())
    end;
    refusal := case
        when v_job.due_at = 'infinity' then 'this message is cancelled or a dead letter already'
        when p_off <= v_row.committed and not v_alone then c_cursor || ' is past this message'
        when v_leased and p_end_lease is null then c_leased
        when v_leased and not p_end_lease
            then c_leased || ': wait, or have an admin send endLease:true'
        when v_next is distinct from p_off and not v_alone then c_not_next
    end;
    if refusal is not null then
        return;
    end if;
    if v_alone then
        redelivered := case when v_leased then 0 end;
        perform queen.job_dead_letter_v1(
            v_row, v_group_id, v_job, p_off, p_error, p_message_id, p_txn, p_payload, p_id,
            p_created_at);
        return;
    end if;
    redelivered := case
        when not v_leased then null
        when queen.lease_is_retry_v1(v_row)
            then queen.job_leases_expire_v1(v_row, v_group_id, false)
        else queen.delivery_size_v1(v_row, p_off + 1)
    end;
    perform queen.dlq_insert_v1(
        v_row, p_off, p_error, v_row.batch_retry_count, p_message_id, p_txn, p_payload, p_id,
        p_created_at,
        case when v_row.attempt_offset = p_off then v_row.attempt_count else 0 end);
    update queen.log_consumers c
    set (batch_end, worker_id, lease_expires_at, lease_acquired_at, handoff_from, released_at,
         committed, batch_retry_count, attempt_offset, attempt_count, expiries)
            = (select * from queen.cursor_reset_v1(clock_timestamp(), p_off)),
        last_change = nextval('queen.log_cursor_changes'),
        total_consumed = c.total_consumed + 1,
        last_error = queen.nack_error_v1(c.last_error, p_off),
        shelved = queen.log_unshelve_v1(row(c.*))
    where c.partition_id = p_partition_id
      and c.consumer_group = p_group
      and c.generation = v_row.generation;
end
$$;
