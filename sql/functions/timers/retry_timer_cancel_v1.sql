-- retry_timer_cancel_v1: cancels the waiting retry that retry_timers_v1 lists under a key.
--
-- Returns:    a status of log_timers_apply_v1
-- Tables:     log_jobs (update), those of retry_timers_v1 (read)
-- Locks:      its row FOR UPDATE SKIP LOCKED. The caller must lock no cursor or partition afterwards.
create or replace function queen.retry_timer_cancel_v1(p_queue text, p_key text)
returns text
language plpgsql
set enable_seqscan = off
set enable_bitmapscan = off
set plan_cache_mode = force_generic_plan
set jit = off
as $$
declare
    v_job queen.log_jobs;
begin
    select (t.job).* into v_job from queen.retry_timers_v1(p_queue, p_key) as t where starts_with(p_key, 'retry:');
    if not found then
        return 'absent';
    end if;
    update queen.log_jobs j set due_at = 'infinity', ended_at = clock_timestamp()
    where j.ctid = (select x.ctid from queen.log_jobs x
                    where x.group_id = v_job.group_id and x.partition_id = v_job.partition_id and x."offset" = v_job."offset"
                      and queen.job_state_v1(x, statement_timestamp()) = 'retrying'
                    for update skip locked);
    return case when found then 'cancelled' else 'too_late' end;
end
$$;
