-- job_delayed_cancels_v1: whether a cancel of all scheduled jobs reaches those that
-- delayedProcessing holds in the job partition.
--
-- Parameters: p_group  NULL = the queue has none, or the caller has named none of several
-- Tables:     those of job_groups_v1 and job_cursor_is_v1
-- Locks:      none
create or replace function queen.job_delayed_cancels_v1(p_queue_id uuid, p_group text)
returns boolean
language sql stable
as $$
    select queen.job_cursor_is_v1(queen.job_partition_of_v1(p_queue_id), p_group)
    and (p_group is not null or not exists (select from queen.job_groups_v1(p_queue_id)));
$$;
