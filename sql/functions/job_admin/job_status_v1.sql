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
    v_position record;
    v_cursor queen.log_consumers;
    v_job queen.log_jobs;
    v_record queen.job_attempts;
begin
    can_cancel := false;

    -- 1. Answer for a place outside the log: a timer, a cancelled timer or a dead letter.
    if p_source in ('timer', 'cancelled') then
        select case
                   when queen.timer_is_held_v1(timer.visible_at, timer.deliver_at, p_now)
                       then 'held'
                   else 'scheduled'
               end,
               0, timer.last_error,
               case
                   when isfinite(timer.visible_at) then timer.visible_at
                   when timer.deliver_at > p_now then timer.deliver_at
               end,
               timer.partition
        into state, attempts, last_error, run_at, partition
        from queen.job_timer_v1(p_group.queue_id, p_id, p_number) as timer;
        can_cancel := found;
        if not found then
            select 'cancelled', 0, timer.cancelled_at, timer.partition
            into state, attempts, cancelled_at, partition
            from queen.cancelled_timers timer
            where timer.queue_id = p_group.queue_id and timer.message_id = p_id;
        end if;
        return;
    elsif p_source = 'letter' then
        select 'dead',
               coalesce(letter.attempts, letter.retry_count + 1),
               letter.error, letter.failed_at, letter.id, queen.partition_label_v1(catalog.name),
               letter.partition_id, letter."offset"
        into state, attempts, last_error, failed_at, letter_id, partition, partition_id, "offset"
        from queen.log_dlq letter, queen.log_catalog_v1(letter.partition_id) as catalog
        where letter.id = p_id;
        return;
    end if;

    -- 2. Read the group's position, the job's row and any dead letter that decides its state.
    v_position := queen.job_position_v1(p_group, p_id, p_now);
    v_cursor := v_position.cursor;
    select v_position.partition, p_id, p_number into partition, partition_id, "offset";
    select *
    into v_job
    from queen.job_row_v1(p_group.id, p_id, p_number) as job
    where job."offset" >= v_position.first or job.blob is not null;
    if queen.job_is_filed_v1(v_job, p_group.consumer_group)
        or (v_job.due_at is null and p_number <= v_position.committed)
    then
        letter_id := (
            select letter.id
            from queen.job_letters_at_v1(p_group.consumer_group, p_id, p_number, p_number) as letter
            order by letter.failed_at desc
            limit 1
        );
    end if;

    -- 3. Take the state from the first of these that applies.
    if letter_id is not null then
        -- 3a. The dead letter.
        select of_letter.state, of_letter.attempts, of_letter.last_error, of_letter.failed_at
        into state, attempts, last_error, failed_at
        from queen.job_status_v1(
            p_group, 'letter', letter_id, p_number => null, p_now => p_now) as of_letter;
    elsif v_job.due_at is not null then
        -- 3b. The row.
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
    elsif p_number > v_position.committed then
        -- 3c. The cursor, for a message ahead of it.
        state := case
            when p_number <= v_position.leased then 'running'
            when p_number = queen.job_pausing_v1(v_cursor, v_position.committed, p_now)
                then 'retrying'
            when p_number <= v_position.last then 'ready'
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
        elsif state = 'retrying' then
            run_at := v_cursor.released_at;
        end if;
        if state = 'ready' and p_number > queen.job_due_upto_v1(p_group.queue_id, p_id, p_now) then
            select 'scheduled', head.created_at + make_interval(secs => queue.delayed_processing)
            into state, run_at
            from queen.queues queue
            left join queen.log_head_v1(p_id, p_number) as head on true
            where queue.id = p_group.queue_id;
        end if;
        if (v_cursor.last_error)."offset" = p_number then
            select (v_cursor.last_error).error, (v_cursor.last_error).at into last_error, failed_at;
        end if;
    elsif p_number >= v_position.first then
        -- 3d. A stored message behind the cursor is completed. The reason tells if it was skipped.
        state := 'completed';
        reason := nullif(
            queen.search_group_state_v1(
                p_number, v_position.committed, v_cursor, p_now,
                p_removed => false,
                p_too_early => (
                    select head.created_at < queen.group_start_time_v1(p_group.id)
                    from queen.log_head_v1(p_id, p_number) as head
                )),
            'completed');
    else
        -- 3e. The history, once the message is gone.
        select last_entry.*
        into v_record
        from queen.queues queue,
             queen.job_record_v1(queue, p_group.id, p_id, p_number, p_now) as last_entry
        where queue.id = p_group.queue_id;
        if 'completed' in (v_record.outcome, v_record.reason) then
            state := 'completed';
        elsif found then
            select 'cancelled', v_record.attempts, v_record.error, v_record.ended_at,
                   v_record.reason
            into state, attempts, last_error, cancelled_at, reason;
        end if;
    end if;

    -- 4. Decide whether a cancel would apply to the job.
    can_cancel :=
        state = 'retrying'
        or (state = 'ready' and v_job.due_at is not null)
        or (state in ('scheduled', 'ready', 'running')
            and queen.job_cursor_is_v1(p_id, p_group.consumer_group));
end
$$;
