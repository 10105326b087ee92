-- truncate_refusal_v1: why a partition cannot be truncated, whatever its groups have finished.
--
-- Parameters: p_queue, p_partition  their fields are NULL if they do not exist
--             p_name         of the partition
--             p_expected_id  NULL = any
-- Returns:    an HTTP status with its error and code; no row if nothing is in the way
-- Tables:     log_catalog (read)
-- Locks:      none
create or replace function queen.truncate_refusal_v1(
    p_queue queen.queues,
    p_partition queen.log_partitions,
    p_name text,
    p_before bigint,
    p_expected_id uuid,
    p_override boolean
)
returns table (status int, code text, error text)
language sql stable
as $$
    select rule.status, rule.code, rule.error
    from (
        values
            (1, p_queue.id is null, 404, 'queue_not_found', 'the queue does not exist'),
            (2, queen.spread_in_effect_v1(p_queue.spread, p_queue.lease_scope) < 0,
             400, 'not_ordered',
             'this is a job queue, and only an ordered queue can be truncated; '
                 'cancel its jobs, or clear it'),
            (3, p_name in ('Default', queen.job_partition_name_v1())
                and queen.queue_has_jobs_v1(p_queue),
             400, 'not_ordered',
             'partition Default has held jobs, so it cannot be truncated; clear it'),
            (4, p_partition.id is null and p_name = 'Default' and p_queue.spread > 0,
             404, 'partition_not_found',
             'the queue has the option spread, so the messages for Default are in the partitions '
                 'Default-0, Default-1 and so on'),
            (5, p_expected_id is not null and p_expected_id is distinct from p_partition.id,
             409, 'partition_replaced',
             'the partition of that partitionId has been deleted, so its offsets no longer apply'),
            (6, p_partition.id is null, 404, 'partition_not_found', 'the partition does not exist'),
            (7, p_before > p_partition.last_offset + 1, 400, 'offset_out_of_range',
             format('beforeOffset must be at most %s, the end of the partition, found %s',
                    p_partition.last_offset + 1, p_before)),
            (8, p_queue.protected and not p_override, 409, 'protected',
             'the queue is protected and was not truncated; an admin can add override')
    ) as rule (rank, applies, status, code, error)
    where rule.applies
    order by rule.rank
    limit 1;
$$;
