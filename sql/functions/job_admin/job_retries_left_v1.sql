-- job_retries_left_v1: how often a running job can still fail and be retried. It counts as an ack
-- does.
--
-- Tables:     queues, log_jobs, log_consumers (read)
-- Locks:      none
create or replace function queen.job_retries_left_v1(
    p_group queen.log_groups, p_partition_id uuid, p_offset bigint
)
returns int
language plpgsql stable
as $$
begin
    return (
        select greatest(
            0,
            in_force.retry_limit
                - coalesce(
                    (
                        select j.failures
                        from queen.job_row_v1(p_group.id, p_partition_id, p_offset) as j
                    ),
                    (
                        select queen.retry_budget_used_v1(q, c, p_offset)
                        from queen.log_cursor_v1(p_partition_id, p_group.consumer_group) as c
                        where in_force.retry_mode is distinct from 'later'
                           or c.failed_offset = p_offset
                    ),
                    0))
        from queen.queues q, queen.options_in_force_v1(q, p_group.consumer_group) as in_force
        where q.id = p_group.queue_id
    );
end
$$;
