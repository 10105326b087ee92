-- message_state_v1: the state of one message or job in one group (README.md). Always one row.
--
-- Parameters: p_cursor, p_committed  of log_cursors_v1
--             p_job         the group's row of it in log_jobs; all NULL without one
--             p_has_letter  the group has a dead letter of it that is not rewound
--             p_is_removed  retention has removed it
--             p_is_early    it was pushed before the group's cursors started
--             p_is_delayed  delayedProcessing holds it
--             NULL counts as false.
-- Algorithm:  a row outweighs the cursor. A row at infinity that has not ended only marks a dead
--             letter (job_is_filed_v1). A new bound for p_offset also joins state_edges_v1.
create or replace function queen.message_state_v1(
    p_offset bigint,
    p_cursor queen.log_consumers,
    p_committed bigint,
    p_job queen.log_jobs,
    p_now timestamptz,
    p_has_letter boolean default false,
    p_is_removed boolean default false,
    p_is_early boolean default false,
    p_is_delayed boolean default false
)
returns table (state text)
language sql stable
as $$
    select case
        -- 1. It has a row.
        when p_job.due_at = 'infinity' and p_job.ended_at is null and p_has_letter then 'dead'
        when p_job.due_at is not null
            then case queen.job_state_v1(p_job, p_now)
                when 'retrying' then 'retry_pause'
                when 'ready'
                    then case
                        when p_job.leased_at is not null then 'lease_expired'
                        when p_job.attempts > 0 then 'retry_due'
                        else 'ready'
                    end
                else queen.job_state_v1(p_job, p_now)
            end
        -- 2. The cursor has passed it, or has set it aside.
        when p_offset <= p_committed or p_cursor.set_aside @> p_offset
            then case
                when p_has_letter then 'dead'
                when p_offset <@ queen.cursor_skipped_v1(
                        p_cursor, p_committed, case when p_is_early then p_offset end)
                    then 'skipped'
                else 'completed'
            end
        -- 3. It is ahead of the cursor.
        when p_offset <= consumer.leased_upto then 'running'
        when p_is_removed then case when p_has_letter then 'dead' else 'skipped' end
        when p_offset = consumer.pausing then 'retry_pause'
        when p_is_delayed then 'scheduled'
        when p_offset = consumer.failing then 'retry_in_order'
        when p_offset <= consumer.expired_upto then 'lease_expired'
        else 'ready'
    end
    from queen.cursor_state_v1(p_cursor, p_committed, p_now) as consumer
    offset 0; -- so that a caller may use the result often
$$;
