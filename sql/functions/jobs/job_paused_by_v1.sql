-- job_paused_by_v1: the member `pausedBy` of a group's waiting jobs, as an object; NULL if neither
-- the queue nor the group is paused.
--
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.job_paused_by_v1(p_queue_id uuid, p_group text)
returns json
language plpgsql stable
as $$
begin
    return (
        select json_build_object('pausedBy', case when queue.paused then 'queue' else 'group' end)
        from queen.queues queue
        where queue.id = p_queue_id and (queue.paused or p_group = any (queue.paused_groups))
    );
end
$$;
