-- why_job_acked_at_v1: a group's last ack of a job, which no cursor records; NULL = none.
--
-- Tables:     group_activity, log_groups (read)
-- Locks:      none
create or replace function queen.why_job_acked_at_v1(p_queue_id uuid, p_group text)
returns timestamptz
language sql stable
as $$
    select activity.job_acked_at
    from queen.group_activity activity
    where activity.group_id = (select queen.log_group_id_v1(p_queue_id, p_group));
$$;
