-- flow_job_failed_v1: whether a job has failed in a group that has passed it, and has no row or
-- completion of it.
--
-- Parameters: p_group_id .. p_cursor  of log_cursors_v1; p_first  the first stored offset
-- Returns:    NULL if the group subscribed too late to get it, or had completed it before its
--             message went
-- Algorithm:  a job whose message is gone has failed. The exception is a replay whose history does
--             not end in a failure: its row can only have gone with an ack, unless a clear or the
--             age limit has reached it.
--             A job that was rewound after its completion fails only with a dead letter.
-- Tables:     flow_skips, queues, job_attempts (read), those of job_letters_at_v1, log_head_v1 and
--             group_start_time_v1
-- Locks:      none
create or replace function queen.flow_job_failed_v1(
    p_job queen.flow_jobs,
    p_group_id bigint,
    p_group text,
    p_committed bigint,
    p_cursor queen.log_consumers,
    p_first bigint
)
returns boolean
language plpgsql stable
as $$
declare
    c_replayed_at constant timestamptz := p_job.replays ->> p_group_id::text;
    v_too_early boolean;
begin
    if exists (
            select
            from queen.job_letters_at_v1(
                p_group, p_job.partition_id, p_job."offset", p_job."offset")
        )
    then
        return true;
    elsif p_job.rewound_from = 'completed' then
        return false;
    elsif (
            select s.offsets @> p_job."offset"
            from queen.flow_skips s
            where s.group_id = p_group_id and s.partition_id = p_job.partition_id
        )
    then
        return true;
    elsif p_job."offset" < p_first and p_group_id <> all (p_job.unfinished_in) then
        return null;
    elsif p_job."offset" < p_first then
        return not exists (
            select
            from queen.log_queue_of_v1(p_job.partition_id) as q
            where c_replayed_at > greatest(
                      q.jobs_cleared_at, now() - queen.job_age_limit_v1(q), '-infinity')
              and (
                  select a.ended_at > c_replayed_at and a.outcome <> 'completed'
                  from queen.job_entries_v1(p_group_id, p_job.partition_id, p_job."offset") as a
                  limit 1
              ) is not true
        );
    end if;
    select h.created_at < queen.group_start_time_v1(p_group_id)
    into v_too_early
    from queen.log_head_v1(p_job.partition_id, p_job."offset") as h;
    return (
        select false
        from queen.message_state_v1(
            p_job."offset", p_cursor, p_committed, null, now(), p_is_early => v_too_early) as own
        where own.state = 'completed'
    );
end
$$;
