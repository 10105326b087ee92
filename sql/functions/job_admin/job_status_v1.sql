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
    v_is_early boolean;
    v_is_delayed boolean;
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
    if v_job.due_at = 'infinity'
        or (v_job.due_at is null
            and (p_number <= v_position.committed or v_cursor.set_aside @> p_number))
    then
        letter_id := (
            select letter.id
            from queen.job_letters_at_v1(p_group.consumer_group, p_id, p_number, p_number) as letter
            order by letter.failed_at desc
            limit 1
        );
        select head.created_at < queen.group_start_time_v1(p_group.id)
        into v_is_early
        from queen.log_head_v1(p_id, p_number) as head;
    elsif v_job.due_at is null then
        v_is_delayed := p_number > queen.job_due_upto_v1(p_group.queue_id, p_id, p_now);
    end if;

    -- 3. Ask for the state.
    select word.of_jobs, case when own.state = 'skipped' then own.state end,
           case when own.state = 'dead' then letter_id end
    into state, reason, letter_id
    from queen.message_state_v1(
             p_number, v_cursor, v_position.committed, v_job, p_now,
             p_has_letter => letter_id is not null, p_is_early => v_is_early,
             p_is_delayed => v_is_delayed) as own,
         queen.state_words_v1(own.state) as word;

    -- 4. Take the details from the first of these that applies.
    if state = 'dead' then
        -- 4a. The dead letter.
        select of_letter.attempts, of_letter.last_error, of_letter.failed_at
        into attempts, last_error, failed_at
        from queen.job_status_v1(
            p_group, 'letter', letter_id, p_number => null, p_now => p_now) as of_letter;
    elsif v_job.due_at is not null then
        -- 4b. The row.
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
    elsif p_number > v_position.last then
        state := null;
    elsif state <> 'completed' then
        -- 4c. The cursor, for a message ahead of it.
        attempts :=
            case
                when p_number <= v_cursor.batch_end or p_number = v_cursor.attempt_offset
                    or (state = 'retrying' and p_number > v_position.committed + 1)
                    then v_cursor.attempt_count
                else 0
            end + coalesce(cardinality(queen.lease_spans_v1(v_cursor.expiries, p_number)), 0);
        if state = 'running' then
            select v_cursor.lease_acquired_at, v_cursor.lease_expires_at
            into started_at, lease_expires_at;
        elsif state = 'retrying' then
            run_at := v_cursor.released_at;
        elsif state = 'scheduled' then
            select head.created_at + make_interval(secs => queue.delayed_processing)
            into run_at
            from queen.queues queue
            left join queen.log_head_v1(p_id, p_number) as head on true
            where queue.id = p_group.queue_id;
        end if;
        if (v_cursor.last_error)."offset" = p_number then
            select (v_cursor.last_error).error, (v_cursor.last_error).at into last_error, failed_at;
        end if;
    elsif p_number < v_position.first then
        -- 4d. Once the message is gone, only the history knows its state.
        select null, null into state, reason;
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

    -- 5. Decide whether a cancel would apply to the job.
    can_cancel :=
        state = 'retrying'
        or (state = 'ready' and v_job.due_at is not null)
        or (state in ('scheduled', 'ready', 'running')
            and queen.job_cursor_is_v1(p_id, p_group.consumer_group));
end
$$;
