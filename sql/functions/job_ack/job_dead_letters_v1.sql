-- job_dead_letters_v1: turns leased rows into dead letters.
--
-- Parameters: p_partition_id, p_group  the cursor
--             p_worker  the lease id, which may have expired; '' = any
--             p_offsets .. p_errors  aligned, as of log_dlq_head_v1. Without a reason of its own, a
--                 letter gets the row's last error.
-- Returns:    a row for each new dead letter. A repeat finds no row, and files nothing.
-- Tables:     log_jobs (delete), count_changes (insert), those of dlq_insert_v1,
--             job_dead_letter_v1, job_attempt_add_v1 and job_cursor_settle_v1
-- Locks, in order: the cursor FOR UPDATE, log_jobs in the order of p_offsets, which must ascend
create or replace function queen.job_dead_letters_v1(
    p_partition_id uuid,
    p_group text,
    p_worker text,
    p_offsets bigint[],
    p_message_ids uuid[],
    p_txns bytea[],
    p_payloads bytea[],
    p_errors text[]
)
returns table (off bigint, id uuid)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
#variable_conflict use_column
declare
    c_no_reason constant text := 'Retries exhausted';
    c_queue constant queen.queues := (
        select queue from queen.log_queue_of_v1(p_partition_id) as queue
    );
    c_group_id constant bigint := queen.log_group_id_v1(c_queue.id, p_group);
    c_max_deliveries constant int := queen.delivery_limit_v1(c_queue, p_group);
    v_cursor queen.log_consumers;
    v_job queen.log_jobs;
begin
    -- 1. Lock the cursor, and then the rows.
    select *
    into v_cursor
    from queen.log_cursors_lock_v1(array[p_partition_id], array[p_group]);
    perform
    from unnest(p_offsets) as request (off),
         lateral (
             select
             from queen.log_jobs job
             where job.group_id = c_group_id
               and job.partition_id = p_partition_id
               and job."offset" = request.off
             limit 1
             for update
         ) as locked;

    -- 2. Without a lease id, also file the jobs that have no lease: those that wait for a retry or
    -- for their first delivery.
    if p_worker = '' and queen.job_cursor_is_v1(p_partition_id, p_group) then
        for i in 1 .. coalesce(cardinality(p_offsets), 0) loop
            select *
            into v_job
            from queen.job_row_v1(c_group_id, p_partition_id, p_offsets[i]);
            continue when case
                    when found then v_job.leased_at is not null or v_job.due_at = 'infinity'
                    else (p_offsets[i] > v_cursor.committed) is not true
                end;
            off := p_offsets[i];
            id := queen.uuid_v7_v1();
            perform queen.job_dead_letter_v1(
                v_cursor, c_group_id, v_job, off,
                coalesce(nullif(p_errors[i], c_no_reason), v_job.last_error, c_no_reason),
                p_message_ids[i], p_txns[i], p_payloads[i], id, v_job.created_at);
            insert into queen.count_changes (group_id, failed) values (c_group_id, 1);
            return next;
        end loop;
    end if;

    -- 3. Delete the leased rows. Record the failed attempt of each, and store its dead letter.
    return query
    with removed as (
        delete from queen.log_jobs deleted
        using (
            select request.*, leased.place
            from unnest(p_offsets, p_message_ids, p_txns, p_payloads, p_errors) as request (
                off, message_id, txn, payload, error)
            cross join lateral (
                select job.ctid as place
                from queen.log_jobs job
                where job.group_id = c_group_id
                  and job.partition_id = p_partition_id
                  and job."offset" = request.off
                  and (job.leased_at is not null and p_worker in ('', job.worker_id)) is true
                limit 1
            ) as leased
        ) as request
        where deleted.ctid = request.place
        returning deleted as job,
                  nullif(request.error, c_no_reason) as own_error,
                  request.off, request.message_id, request.txn, request.payload, deleted.failures,
                  deleted.created_at,
                  -- the claim of an exhausted job delivers nothing
                  deleted.attempts
                      - (deleted.expiries >= c_max_deliveries is true)::int as attempts,
                  coalesce(
                      nullif(request.error, c_no_reason), deleted.last_error, c_no_reason) as error
    ), counted as (
        insert into queen.count_changes (group_id, failed)
        select c_group_id, 1 from removed where removed.attempts = (removed.job).attempts
    )
    select removed.off,
           queen.dlq_insert_v1(
               consumer, removed.off, removed.error, removed.failures, removed.message_id,
               removed.txn, removed.payload,
               p_id => null,
               p_created_at => removed.created_at,
               p_attempts => removed.attempts)
    from removed,
         -- log_dlq.lease_id comes from the cursor's worker_id
         jsonb_populate_record(
             v_cursor,
             jsonb_build_object(
                 'worker_id', case
                     when (removed.job).expiries = 0 then null
                     when removed.attempts = (removed.job).attempts then (removed.job).worker_id
                     else ''
                 end)) as consumer
    where case
              when removed.attempts = (removed.job).attempts
                  then queen.job_attempt_add_v1(c_queue, removed.job, 'failed', removed.own_error)
              else true
          end;

    -- 4. Bring the cursor into line with the rows that are left.
    if found then
        perform queen.job_cursor_settle_v1(
            p_partition_id, p_group, c_group_id, clock_timestamp(), p_offsets[1], p_acked => true);
    end if;
end
$$;
