-- job_json_v1: job_status_v1 as the routes show it; NULL = the job is gone.
--
-- Tables:     those of job_status_v1
-- Locks:      none
create or replace function queen.job_json_v1(p_group queen.log_groups, p_source text, p_id uuid, p_number bigint, p_now timestamptz)
returns text
language plpgsql stable
as $$
begin
    return (select row_to_json(j)::text
            from (select s.state, s.attempts, s.last_error as "lastError", queen.time_text_v1(s.run_at)::json as "runAt",
                         queen.time_text_v1(s.started_at)::json as "startedAt",
                         queen.time_text_v1(s.lease_expires_at)::json as "leaseExpiresAt",
                         queen.time_text_v1(s.failed_at)::json as "failedAt", queen.time_text_v1(s.cancelled_at)::json as "cancelledAt",
                         s.letter_id as "dlqId", s.reason
                  from queen.job_status_v1(p_group, p_source, p_id, p_number, p_now) as s
                  where s.state is not null) as j);
end
$$;
