-- job_groups_v1: the groups that read a queue's jobs. An absent group is not one of them, but a
-- call may name it (job_group_v1).
--
-- Tables:     those of job_subscribers_v1 (read)
-- Locks:      none
create or replace function queen.job_groups_v1(p_queue_id uuid)
returns setof queen.log_groups
language sql stable
as $$
    select (subscriber.member).*
    from queen.job_subscribers_v1(p_queue_id) as subscriber
    where not subscriber.is_absent;
$$;
