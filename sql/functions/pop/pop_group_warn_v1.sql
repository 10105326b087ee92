-- pop_group_warn_v1: tells the worker if a group that a pop has just registered shares a job queue
-- with another.
--
-- Parameters: p_mode  of the subscription
-- Returns:    nothing. The notice QP002 has the client's warning as its message, the queue's stored
--             name as its detail, and the group as its hint. PostgreSQL always sends the level
--             INFO, and by default does not log it.
-- Tables:     queues, log_groups, those of group_is_absent_v1 (read)
-- Locks:      none
create or replace function queen.pop_group_warn_v1(p_queue_id uuid, p_group text, p_mode text)
returns void
language plpgsql
as $$
declare
    v_queue text;
begin
    select q.name
    into v_queue
    from queen.queues q
    where q.id = p_queue_id and q.lease_scope = 'message';
    if found
        and exists (
            select
            from queen.log_groups g
            where g.queue_id = p_queue_id
              and g.consumer_group <> p_group
              and g.cursors_from is not null
              and not queen.group_is_absent_v1(p_queue_id, g.consumer_group)
        )
    then
        raise info 'this pop added a consumer group, which runs %; to share the work, '
            'use the existing group of "%"',
            case p_mode
                when 'new' then 'every new job once more'
                else 'jobs once more, and finished jobs too'
            end,
            queen.name_plain_v1(v_queue)
            using errcode = 'QP002', detail = v_queue, hint = p_group;
    end if;
end
$$;
