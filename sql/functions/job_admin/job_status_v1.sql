-- job_status_v1: the state of one job in one group.
--
-- Parameters: p_group  of job_group_v1
--             p_source, p_id, p_number  the job's place (README.md)
-- Returns:    state  NULL = the job is gone. attempts: NULL for a completed job.
--             partition_id, "offset"  NULL unless it has reached the log
--             reason  of a job that has ended although nobody completed or cancelled it
-- Tables:     log_timers, cancelled_timers, log_jobs, log_dlq, job_attempts, those of
--             job_position_v1 (read)
-- Locks:      none
create or replace function queen.job_status_v1(
    p_group queen.log_groups,
    p_source text,
    p_id uuid,
    p_number bigint,
    p_now timestamptz,
    out state text,
    out attempts int,
    out last_error text,
    out run_at timestamptz,
    out started_at timestamptz,
    out lease_expires_at timestamptz,
    out failed_at timestamptz,
    out cancelled_at timestamptz,
    out letter_id uuid,
    out partition text,
    out partition_id uuid,
    out "offset" bigint,
    out reason text,
    out can_cancel boolean
)
language plpgsql stable
as $$
declare
    v_at record;
    v_cursor queen.log_consumers;
    v_job queen.log_jobs;
    v_record queen.job_attempts;
begin
    can_cancel := false;
    if p_source in ('timer', 'cancelled') then
        select case
                   when queen.timer_is_held_v1(t.visible_at, t.deliver_at, p_now) then 'held'
                   else 'scheduled'
               end,
               0, t.last_error,
               case
                   when isfinite(t.visible_at) then t.visible_at
                   when t.deliver_at > p_now then t.deliver_at
               end,
               t.partition
        into state, attempts, last_error, run_at, partition
        from queen.job_timer_v1(p_group.queue_id, p_id, p_number) as t;
        can_cancel := found;
        if not found then
            select 'cancelled', 0, t.cancelled_at, t.partition
            into state, attempts, cancelled_at, partition
            from queen.cancelled_timers t
            where t.queue_id = p_group.queue_id and t.message_id = p_id;
        end if;
        return;
    elsif p_source = 'letter' then
        select 'dead', coalesce(d.attempts, d.retry_count + 1), d.error, d.failed_at, d.id,
               queen.partition_label_v1(k.name), d.partition_id, d."offset"
        into state, attempts, last_error, failed_at, letter_id, partition, partition_id, "offset"
        from queen.log_dlq d, queen.log_catalog_v1(d.partition_id) as k
        where d.id = p_id;
        return;
    end if;

    v_at := queen.job_position_v1(p_group, p_id, p_now);
    v_cursor := v_at.cursor;
    select v_at.partition, p_id, p_number into partition, partition_id, "offset";
    select *
    into v_job
    from queen.job_row_v1(p_group.id, p_id, p_number) as j
    where j."offset" >= v_at.first or j.blob is not null;
    if queen.job_is_filed_v1(v_job, p_group.consumer_group)
        or (v_job.due_at is null and p_number <= v_at.committed)
    then
        letter_id := (
            select l.id
            from queen.job_letters_at_v1(p_group.consumer_group, p_id, p_number, p_number) as l
            order by l.failed_at desc
            limit 1
        );
    end if;
    if letter_id is not null then
        select s.state, s.attempts, s.last_error, s.failed_at
        into state, attempts, last_error, failed_at
        from queen.job_status_v1(p_group, 'letter', letter_id, null, p_now) as s;
    elsif v_job.due_at is not null then
        state := queen.job_state_v1(v_job, p_now);
        attempts := v_job.attempts;
        last_error := v_job.last_error;
        if state = 'cancelled' then
            cancelled_at := v_job.ended_at;
            reason := v_job.reason;
        elsif state = 'running' then
            select v_job.leased_at, v_job.due_at, v_job.ended_at
            into started_at, lease_expires_at, failed_at;
        elsif state <> 'completed' then
            select v_job.due_at, v_job.ended_at into run_at, failed_at;
        end if;
    elsif p_number > v_at.committed then
        state := case
            when p_number <= v_at.leased then 'running'
            when p_number <= v_at.last then 'ready'
        end;
        attempts :=
            case
                when p_number <= v_cursor.batch_end or p_number = v_cursor.attempt_offset
                    then v_cursor.attempt_count
                else 0
            end + coalesce(cardinality(queen.lease_spans_v1(v_cursor.expiries, p_number)), 0);
        if state = 'running' then
            select v_cursor.lease_acquired_at, v_cursor.lease_expires_at
            into started_at, lease_expires_at;
        end if;
        if state = 'ready' and p_number > queen.job_due_upto_v1(p_group.queue_id, p_id, p_now) then
            select 'scheduled', h.created_at + make_interval(secs => q.delayed_processing)
            into state, run_at
            from queen.queues q
            left join queen.log_head_v1(p_id, p_number) as h on true
            where q.id = p_group.queue_id;
        end if;
        if (v_cursor.last_error)."offset" = p_number then
            select (v_cursor.last_error).error, (v_cursor.last_error).at into last_error, failed_at;
        end if;
    elsif p_number >= v_at.first then
        state := 'completed';
        reason := nullif(
            queen.search_group_state_v1(
                p_number, v_at.committed, v_cursor, p_now, false,
                (
                    select h.created_at < queen.group_start_time_v1(p_group.id)
                    from queen.log_head_v1(p_id, p_number) as h
                )),
            'completed');
    else
        select r.*
        into v_record
        from queen.queues q, queen.job_record_v1(q, p_group.id, p_id, p_number, p_now) as r
        where q.id = p_group.queue_id;
        if 'completed' in (v_record.outcome, v_record.reason) then
            state := 'completed';
        elsif found then
            select 'cancelled', v_record.attempts, v_record.error, v_record.ended_at,
                   v_record.reason
            into state, attempts, last_error, cancelled_at, reason;
        end if;
    end if;
    can_cancel :=
        (state in ('ready', 'retrying') and v_job.due_at is not null)
        or (state in ('scheduled', 'ready', 'running')
            and queen.job_cursor_is_v1(p_id, p_group.consumer_group));
end
$$;
