-- job_receipt_period_v1: how long a job's receipt is kept at least.
--
-- Returns:    period  NULL if the job can no longer run
--             p_partition_id  as of partition_shown_v1
-- Algorithm:  it runs in a handler's transaction, which may last hours. So it rolls its reads back,
--             which releases their table locks. Otherwise a migration or the rewrite of a table
--             would wait for the handler.
-- Tables:     queues, those of job_can_run_v1 (read)
-- Locks:      none
create or replace function queen.job_receipt_period_v1(
    inout p_partition_id uuid, p_offset bigint, out period interval
)
language plpgsql
as $$
begin
    p_partition_id := queen.partition_shown_v1(p_partition_id);
    select least(make_interval(secs => nullif(q.completed_retention_seconds, 0)), '7 days')
    into period
    from queen.log_partition_v1(p_partition_id) as p
    join queen.queues q on q.id = p.queue_id
    where queen.job_can_run_v1(p_partition_id, p_offset);
    raise sqlstate 'QS004';
exception when sqlstate 'QS004' then
    return;
end
$$;
