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
    v_row queen.log_consumers;
    v_end bigint;
    v_group_id bigint;
begin
    p_partition_id := queen.job_partition_v1(p_partition_id);
    released := false;
    filed := 0;
    select *
    into v_row
    from queen.log_consumers c
    where c.partition_id = p_partition_id and c.consumer_group = p_group
    order by c.generation desc
    limit 1
    for update;
    if not found then
        return;
    end if;
    perform queen.dlq_insert_v1(v_row, o.off, p_error, 0, null, null, null)
    from unnest(p_from, p_to) as r (low, high)
    cross join lateral generate_series(r.low, r.high) as o (off)
    where not exists (
              select
              from queen.log_dlq d
              where d.partition_id = p_partition_id
                and d.consumer_group = p_group
                and d."offset" = o.off
          );
    get diagnostics filed = row_count;
    if queen.lease_is_retry_v1(v_row) or queen.job_cursor_is_v1(p_partition_id, p_group) then
        v_group_id := queen.log_group_id_v1(
            (select p.queue_id from queen.log_partition_v1(p_partition_id) as p), p_group);
        perform queen.jobs_delete_v1(v_group_id, p_partition_id, r.low, r.high)
        from unnest(p_from, p_to) as r (low, high);
        perform queen.job_cursor_settle_v1(p_partition_id, p_group, v_group_id, clock_timestamp());
        released := true;
        return;
    end if;
    if v_row.batch_end is null or v_row.worker_id is distinct from p_worker then
        return;
    end if;
    if not p_whole then
        v_end := v_row.batch_end;
        for i in reverse cardinality(p_from) .. 1 loop
            exit when p_to[i] <> v_end;
            v_end := p_from[i] - 1;
        end loop;
        if v_end > v_row.committed then
            update queen.log_consumers c
            set batch_end = v_end, shelved = queen.log_unshelve_v1(row(c.*))
            where c.partition_id = p_partition_id
              and c.consumer_group = p_group
              and c.generation = v_row.generation
              and c.batch_end > v_end;
            return;
        end if; -- else all that could be delivered is acknowledged already
    end if;
    update queen.log_consumers c
    set (batch_end, worker_id, lease_expires_at, lease_acquired_at, handoff_from, released_at,
         committed, batch_retry_count, attempt_offset, attempt_count, total_consumed,
         released_worker, released_from, released_end, released_upto, released_signal,
         released_offset)
            = (
                select *
                from queen.cursor_released_v1(
                    c, clock_timestamp(), p_worker,
                    coalesce(c.handoff_from, c.committed + 1),
                    c.batch_end, c.batch_end - c.committed, 'dlq', c.batch_end)
            ),
        last_change = nextval('queen.log_cursor_changes'),
        shelved = queen.log_unshelve_v1(row(c.*))
    where c.partition_id = p_partition_id
      and c.consumer_group = p_group
      and c.generation = v_row.generation;
    released := true;
end
$$;
