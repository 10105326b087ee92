-- job_json_v1: job_status_v1 as the routes show it; NULL = the job is gone.
--
-- Tables:     job_attempts, those of job_status_v1, job_worker_v1, job_flow_v1,
--             job_paused_by_v1 and dlq_payload_expired_v1 (read)
-- Locks:      none
create or replace function queen.job_json_v1(
    p_group queen.log_groups, p_source text, p_id uuid, p_number bigint, p_now timestamptz
)
returns text
language plpgsql stable
as $$
begin
    return (
        select queen.json_extend_v1(
            queen.json_extend_v1(
                row_to_json(j), queen.job_flow_v1(s.state, p_id, s.partition_id, s."offset")),
            case
                when s.state = 'running' then queen.job_worker_v1(p_group, p_id, p_number)
                when s.state in ('scheduled', 'held', 'ready', 'retrying')
                    then queen.job_paused_by_v1(p_group.queue_id, p_group.consumer_group)
                when s.state = 'cancelled' and s."offset" is null
                    then json_build_object('cancelledId', p_id)
                when queen.dlq_payload_expired_v1(s.letter_id)
                    then json_build_object('payloadExpired', true)
            end)
        from queen.job_status_v1(p_group, p_source, p_id, p_number, p_now) as s
        left join lateral (
            select *
            from queen.job_attempts_v1(p_group.id, s.partition_id, s."offset")
            where s.state in ('completed', 'dead', 'cancelled')
            limit 1
        ) as a
            on (a.outcome = 'completed') = (s.state = 'completed')
        cross join lateral (
            select s.state,
                   coalesce(s.attempts, a.attempts) as attempts,
                   s.last_error as "lastError",
                   queen.time_text_v1(s.run_at)::json as "runAt",
                   queen.time_text_v1(s.started_at)::json as "startedAt",
                   queen.time_text_v1(s.lease_expires_at)::json as "leaseExpiresAt",
                   queen.time_text_v1(s.failed_at)::json as "failedAt",
                   queen.time_text_v1(s.cancelled_at)::json as "cancelledAt",
                   case s.state
                       when 'running' then queen.job_retries_left_v1(p_group, p_id, p_number)
                   end as "retriesLeft",
                   s.letter_id as "dlqId",
                   s.reason,
                   s.can_cancel as "canCancel",
                   queen.time_text_v1(
                       case s.state
                           when 'dead' then s.failed_at
                           else coalesce(s.cancelled_at, a.ended_at)
                       end)::json as "endedAt",
                   round(
                       1000
                           * extract(
                               epoch from greatest(a.ended_at, a.started_at)
                                   - a.started_at)) as "durationMs"
        ) as j
        where s.state is not null
    );
end
$$;
