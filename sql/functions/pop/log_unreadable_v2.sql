-- log_unreadable_v2: dead letters for messages of a served batch that cannot be read any more.
--
-- Parameters: p_worker      the lease id; '' = it was committed at delivery
--             p_from, p_to  aligned: runs of offsets, inclusive, in order
--             p_whole       the batch has nothing else: it is completed, for no client could
--             p_error       the reason
-- Returns:    released  whether the lease was released; filed  the number of new dead letters
-- Algorithm:  a later delivery of the same batch files nothing again. The lease ends before those
--             at the batch's end, or acks of all that was delivered would not complete it.
-- Tables:     log_consumers (update), log_dlq, log_failures (insert), log_jobs (delete),
--             log_segments (read)
-- Locks:      the log_consumers row FOR UPDATE, then its rows of log_jobs
create or replace function queen.log_unreadable_v2(
    p_partition_id uuid,
    p_group text,
    p_worker text,
    p_from bigint[],
    p_to bigint[],
    p_whole boolean,
    p_error text,
    out released boolean,
    out filed bigint
)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off
as $$
declare
    v_cursor queen.log_consumers;
    v_end bigint;
    v_group_id bigint;
begin
    p_partition_id := queen.job_partition_v1(p_partition_id);
    released := false;
    filed := 0;

    -- 1. Lock the cursor.
    select *
    into v_cursor
    from queen.log_consumers consumer
    where consumer.partition_id = p_partition_id and consumer.consumer_group = p_group
    order by consumer.generation desc
    limit 1
    for update;
    if not found then
        return;
    end if;

    -- 2. File a dead letter without a snapshot for each offset that has none yet.
    perform queen.dlq_insert_v1(
        v_cursor, message.off, p_error,
        p_retries => 0, p_message_id => null, p_txn => null, p_payload => null)
    from unnest(p_from, p_to) as run (low, high)
    cross join lateral generate_series(run.low, run.high) as message (off)
    where not queen.job_is_dead_v1(p_partition_id, p_group, message.off);
    get diagnostics filed = row_count;

    -- 3. Jobs and retries end when their rows are deleted.
    if queen.lease_is_retry_v1(v_cursor) or queen.job_cursor_is_v1(p_partition_id, p_group) then
        v_group_id := queen.log_group_id_v1(
            (select part.queue_id from queen.log_partition_v1(p_partition_id) as part), p_group);
        perform queen.jobs_delete_v1(v_group_id, p_partition_id, run.low, run.high)
        from unnest(p_from, p_to) as run (low, high);
        perform queen.job_cursor_settle_v1(p_partition_id, p_group, v_group_id, clock_timestamp());
        released := true;
        return;
    end if;

    -- 4. If the lease is still this pop's, cut the unreadable messages off the end of its batch.
    if v_cursor.batch_end is null or v_cursor.worker_id is distinct from p_worker then
        return;
    end if;
    if not p_whole then
        v_end := v_cursor.batch_end;
        for i in reverse cardinality(p_from) .. 1 loop
            exit when p_to[i] <> v_end;
            v_end := p_from[i] - 1;
        end loop;
        if v_end > v_cursor.committed then
            update queen.log_consumers consumer
            set batch_end = v_end, shelved = queen.log_unshelve_v1(row(consumer.*))
            where consumer.partition_id = p_partition_id
              and consumer.consumer_group = p_group
              and consumer.generation = v_cursor.generation
              and consumer.batch_end > v_end;
            return;
        end if; -- else all that could be delivered is acknowledged already
    end if;

    -- 5. Nothing is left for a client to ack, so complete the batch and release the lease.
    update queen.log_consumers consumer
    set (batch_end, worker_id, lease_expires_at, lease_acquired_at, handoff_from, released_at,
         committed, batch_retry_count, attempt_offset, attempt_count, total_consumed,
         released_worker, released_from, released_end, released_upto, released_signal,
         released_offset, released_leased_at, released_head)
            = (
                select *
                from queen.cursor_released_v1(
                    consumer, clock_timestamp(), p_worker,
                    coalesce(consumer.handoff_from, consumer.committed + 1), consumer.batch_end,
                    consumer.batch_end - consumer.committed, 'dlq', consumer.batch_end)
            ),
        last_change = nextval('queen.log_cursor_changes'),
        shelved = queen.log_unshelve_v1(row(consumer.*))
    where consumer.partition_id = p_partition_id
      and consumer.consumer_group = p_group
      and consumer.generation = v_cursor.generation;
    released := true;
end
$$;
