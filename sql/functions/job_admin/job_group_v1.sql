-- job_group_v1: one of job_subscribers_v1, or else group 0, which stands for the groups that the
-- queue has yet to get.
--
-- Group 0 has no name and no cursor, so every stored message is ready for it. Its rows are the jobs
-- that were cancelled while the queue had no group.
-- Tables:     those of job_subscribers_v1
-- Locks:      none
create or replace function queen.job_group_v1(p_queue_id uuid, p_group text)
returns queen.log_groups
language plpgsql stable
as $$
declare
    v_group queen.log_groups;
begin
    select (subscriber.member).*
    into v_group
    from queen.job_subscribers_v1(p_queue_id) as subscriber
    where (subscriber.member).consumer_group = p_group;
    v_group.queue_id := p_queue_id;
    v_group.id := coalesce(v_group.id, 0);
    return v_group;
end
$$;
