-- job_due_upto_v1: the last offset of a partition that delayedProcessing does not hold; NULL = the
-- queue has no such delay.
--
-- Tables:     queues, those of log_offset_at_v1 (read)
-- Locks:      none
create or replace function queen.job_due_upto_v1(
    p_queue_id uuid, p_partition_id uuid, p_now timestamptz
)
returns bigint
language plpgsql stable
as $$
begin
    return (
        select queen.log_offset_at_v1(
            p_partition_id, p_now - make_interval(secs => q.delayed_processing))
        from queen.queues q
        where q.id = p_queue_id and q.delayed_processing > 0
    );
end
$$;
