-- job_created_at_v1: the place of the job that had no offset yet when a caller saw it.
--
-- Parameters: p_group .. p_partition  as of job_find_v1
--             p_created_at  of its timer, which a move and a debounce keep
-- Returns:    as job_find_v1
-- Algorithm:  a timer that neither waits nor was cancelled has fired. It is then the first job with
--             that id since its creation, or a held replay that has opened its row.
-- Tables:     queues, log_timers, cancelled_timers, log_jobs, those of log_offset_at_v1 and
--             job_search_v1 (read)
-- Locks:      none
create or replace function queen.job_created_at_v1(
    p_group queen.log_groups,
    p_txn bytea,
    p_key text,
    p_hash bytea,
    p_partition text,
    p_created_at timestamptz,
    out source text,
    out id uuid,
    out number bigint
)
language plpgsql stable
as $$
#variable_conflict use_column
declare
    c_queue constant text collate "C" := (
        select queue.name from queen.queues queue where queue.id = p_group.queue_id);
    v_partition uuid;
    v_first bigint;
    v_offset bigint;
begin
    -- 1. Look for its timer by key or hash, and then for the record of its cancel.
    select 'timer', timer.message_id, queen.job_number_v1(timer.deliver_at)
    into source, id, number
    from (
        select keyed.*
        from queen.log_timers keyed
        where keyed.queue = c_queue and keyed.timer_key = p_key collate "C" and keyed.txn = p_txn
        union all
        select * from queen.log_timers_pushed_v1(c_queue, p_hash)
    ) as timer
    where (timer.created_at = p_created_at and p_partition in ('', timer.partition)) is true
      and (
          select flow_job.replayed_for = p_group.id
          from queen.flow_jobs flow_job
          where flow_job.message_id = timer.message_id
      ) is not false
    limit 1;
    if found then
        return;
    end if;
    select 'cancelled', cancelled.message_id, 0
    into source, id, number
    from queen.cancelled_timers cancelled
    where cancelled.hash = p_hash
      and (cancelled.queue_id = p_group.queue_id
           and cancelled.created_at = p_created_at
           and p_partition in ('', cancelled.partition)) is true
    limit 1;
    if found then
        return;
    end if;

    -- 2. Look for a timer that no push has set. It may have any key.
    select 'timer', timer.message_id, queen.job_number_v1(timer.deliver_at)
    into source, id, number
    from queen.log_timers timer
    where timer.queue = c_queue
      and timer.txn = p_txn
      and timer.created_at = p_created_at
      and p_partition in ('', timer.partition)
    limit 1;
    if found then
        return;
    end if;

    -- 3. Look for the first message that was stored since.
    for v_partition in
        select queen.partitions_named_v1(
            p_group.queue_id, coalesce(nullif(p_partition, ''), 'Default'))
    loop
        v_first := 1 + greatest(
            queen.log_offset_at_v1(v_partition, p_created_at),
            queen.log_cleared_upto_v1(v_partition));
        v_offset := queen.log_offset_at_v1(v_partition, 'infinity') + 1;
        loop
            v_offset := queen.job_search_v1(v_partition, p_hash, v_first, v_offset - 1);
            exit when v_offset is null;
            select 'log', v_partition, v_offset into source, id, number;
        end loop;
        if source is not null then
            return;
        end if;
    end loop;

    -- 4. Look for a replay that was opened since.
    select 'log', job.partition_id, job."offset"
    into source, id, number
    from queen.jobs_returned_v1(p_group.id, p_hash) as job
    where (job.copied_at >= p_created_at) is true
    order by job.copied_at
    limit 1;
end
$$;
