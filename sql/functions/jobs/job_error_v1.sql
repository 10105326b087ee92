-- job_error_v1: a row's last error, as a cursor keeps one; NULL = none.
create or replace function queen.job_error_v1(p_job queen.log_jobs)
returns queen.nack_error
language sql immutable
as $$
    select case
        when p_job.last_error is not null
            then row(
                p_job."offset",
                coalesce(p_job.ended_at, p_job.copied_at, p_job.leased_at),
                p_job.last_error)::queen.nack_error
    end;
$$;
