-- flow_failure_is_kept_v1: whether a failed or replaced row is still needed (README.md).
--
-- Tables:     queues, flow_jobs, cancelled_timers, log_groups, log_jobs, log_dlq, job_attempts
--             (read)
-- Locks:      none
create or replace function queen.flow_failure_is_kept_v1(p_job queen.flow_jobs, p_now timestamptz)
returns boolean
language plpgsql stable
as $$
declare
    v_queue queen.queues;
begin
    select *
    into v_queue
    from queen.queues q
    where q.name = p_job.queue collate "default";
    if p_job.cools_until > p_now or exists (select from queen.flow_job_letters_v1(p_job)) then
        return true;
    elsif p_job.replaced then
        -- A replay for one group learns from this row what the others have done until its release.
        return exists (
            select
            from queen.flow_jobs replay
            where replay.replayed_for = any (p_job.unfinished_in)
              and replay.replay_offset = p_job."offset"
              and replay.partition_id is null
              and replay.replay_partition_id = p_job.partition_id
              and (replay.state in ('held', 'open')) is true
        );
    elsif v_queue.id is null and p_job.ended_at > p_now - interval '1 day' then
        return true;
    elsif not (v_queue.retention_enabled and v_queue.completed_retention_seconds > 0)
        or p_job.ended_at > p_now - make_interval(secs => v_queue.completed_retention_seconds)
    then
        return true;
    end if;
    return exists (
            select
            from queen.cancelled_timers t
            where t.queue_id = v_queue.id and t.message_id = p_job.message_id
        )
        or exists (
            select
            from unnest(coalesce(p_job.unfinished_in, '{0}')) as g (id)
            where exists (select from queen.job_row_v1(g.id, p_job.partition_id, p_job."offset"))
              or exists (
                  select
                  from queen.job_record_v1(v_queue, g.id, p_job.partition_id, p_job."offset", p_now)
              )
        )
        or exists (
            select
            from unnest('{held,open}'::text[]) as s (state),
                 queen.flow_rows_v2(p_job.key, s.state, p_limit => 1, p_only_after => true)
        );
end
$$;
