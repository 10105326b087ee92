-- job_auto_ack_add_v1: records that autoAck has completed a replay, if its message is gone.
--
-- Parameters: p_job  the replay's row before its deletion
-- Algorithm:  autoAck writes no other history. But here the entries alone tell how the job ended,
--             and flow_job_failed_v1 would take an earlier attempt's failure for its end.
-- Tables:     log_partitions (read), those of log_cleared_upto_v1 and job_attempt_add_v1
-- Locks:      the caller holds the row
create or replace function queen.job_auto_ack_add_v1(
    p_queue queen.queues, p_job queen.log_jobs, p_now timestamptz
)
returns void
language plpgsql
as $$
begin
    p_job.attempts := p_job.attempts + 1;
    p_job.leased_at := p_now;
    perform queen.job_attempt_add_v1(p_queue, p_job, 'completed')
    from queen.log_partition_v1(p_job.partition_id) as partition
    where p_job."offset"
          < greatest(partition.log_start, queen.log_cleared_upto_v1(partition.id) + 1);
end
$$;
