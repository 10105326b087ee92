-- job_dead_letters_v1: turns leased rows into dead letters.
--
-- Parameters: p_partition_id, p_group  the cursor
--             p_worker  the lease id, which may have expired; '' = any
--             p_offsets .. p_errors  aligned, as of log_dlq_head_v1. Without a reason of its own, a
--                 letter gets the row's last error.
-- Returns:    a row for each new dead letter. A repeat finds no row, and files nothing.
-- Tables:     log_jobs (delete), those of dlq_insert_v1, job_dead_letter_v1, job_attempt_add_v1 and
--             job_cursor_settle_v1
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
    c_queue constant queen.queues := (select q from queen.log_queue_of_v1(p_partition_id) as q);
    c_group_id constant bigint := queen.log_group_id_v1(c_queue.id, p_group);
    c_max constant int := nullif(
        coalesce(c_queue.max_deliveries, queen.host_default_v1('max_deliveries')::int), 0);
    v_cursor queen.log_consumers;
    v_job queen.log_jobs;
begin
    select *
    into v_cursor
    from queen.log_cursors_lock_v1(array[p_partition_id], array[p_group]);
    perform
    from unnest(p_offsets) as u (off),
         lateral (
             select
             from queen.log_jobs x
             where x.group_id = c_group_id
               and x.partition_id = p_partition_id
               and x."offset" = u.off
             limit 1
             for update
         ) as l;
    if p_worker = '' and queen.job_cursor_is_v1(p_partition_id, p_group) then
        -- Without a lease id, a job may also wait for a retry, or for its first delivery.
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
            return next;
        end loop;
    end if;
    return query
    with removed as (
        delete from queen.log_jobs j
        using (
            select u.*, r.place
            from unnest(p_offsets, p_message_ids, p_txns, p_payloads, p_errors) as u (
                off, message_id, txn, payload, error)
            cross join lateral (
                select x.ctid as place
                from queen.log_jobs x
                where x.group_id = c_group_id
                  and x.partition_id = p_partition_id
                  and x."offset" = u.off
                  and (x.leased_at is not null and p_worker in ('', x.worker_id)) is true
                limit 1
            ) as r
        ) as u
        where j.ctid = u.place
        returning j as job,
                  nullif(u.error, c_no_reason) as own_error,
                  u.off, u.message_id, u.txn, u.payload, j.failures, j.created_at,
                  -- the claim of an exhausted job delivers nothing
                  j.attempts - (j.expiries >= c_max is true)::int as attempts,
                  coalesce(nullif(u.error, c_no_reason), j.last_error, c_no_reason) as error
    )
    select r.off,
           queen.dlq_insert_v1(
               c, r.off, r.error, r.failures, r.message_id, r.txn, r.payload, null, r.created_at,
               r.attempts)
    from removed r, -- log_dlq.lease_id comes from the cursor's worker_id
         jsonb_populate_record(
             v_cursor,
             jsonb_build_object(
                 'worker_id', case
                     when (r.job).expiries = 0 then null
                     when r.attempts = (r.job).attempts then (r.job).worker_id
                     else ''
                 end)) as c
    where case
              when r.attempts = (r.job).attempts
                  then queen.job_attempt_add_v1(c_queue, r.job, 'failed', r.own_error)
              else true
          end;
    if found then
        perform queen.job_cursor_settle_v1(
            p_partition_id, p_group, c_group_id, clock_timestamp(), p_offsets[1]);
    end if;
end
$$;
