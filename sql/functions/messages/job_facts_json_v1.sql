-- job_facts_json_v1: the members that a message gains from its open row of log_jobs; NULL without
-- one.
create or replace function queen.job_facts_json_v1(p_job queen.log_jobs)
returns json
language sql stable
as $$
    select case
        when p_job.due_at < 'infinity'
            then json_strip_nulls(
                json_build_object(
                    'attempts', p_job.attempts,
                    'lastError', p_job.last_error,
                    'nextRetryAt', case
                        when queen.job_state_v1(p_job, statement_timestamp()) = 'retrying'
                            then queen.time_text_v1(p_job.due_at)::json
                    end))
    end;
$$;
