-- suspect_job_judge_v1: suspect_judge_v1 for a due row of log_jobs, and stores the result.
--
-- Parameters: p_place  the row
-- Returns:    verdict  as of suspect_judge_v1; place  where the row is now
-- Algorithm:  a row that has to wait loses its expired lease, and is due at its next look, like a
--             retry in its pause.
-- Tables:     log_jobs (update), those of suspect_judge_v1 and job_attempt_add_v1
-- Locks:      that of suspect_judge_v1; the caller holds the cursor and the row
create or replace function queen.suspect_job_judge_v1(
    p_queue queen.queues,
    p_group text,
    p_place tid,
    p_now timestamptz,
    out verdict text,
    out place tid
)
language plpgsql
as $$
declare
    v_job queen.log_jobs;
    v_expiries int;
    v_judged record;
begin
    select * into v_job from queen.log_jobs job where job.ctid = p_place;
    v_expiries := queen.job_expiries_v1(v_job, p_now);
    v_judged := queen.suspect_judge_v1(
        p_queue, p_group, v_job.partition_id, v_job."offset", v_expiries, v_job.leased_at,
        v_job.due_at - greatest(v_job.leased_at, v_job.renewed_at), v_job.reprieve, p_now);
    verdict := v_judged.verdict;
    place := p_place;
    if verdict = 'deliver' then
        update queen.log_jobs job
        set reprieve = v_judged.reprieve
        where job.ctid = p_place
        returning job.ctid into place;
    elsif verdict = 'wait' then
        if v_job.leased_at is not null then
            perform queen.job_attempt_add_v1(p_queue, v_job, 'expired');
        end if;
        update queen.log_jobs job
        set reprieve = v_judged.reprieve,
            due_at = (v_judged.reprieve).waits_until,
            leased_at = null,
            ended_at = p_now,
            expiries = v_expiries,
            renews = null
        where job.ctid = p_place
        returning job.ctid into place;
    end if;
end
$$;
