-- schedule_queue_adopt_v1: lets the first configure treat a queue as new if only a schedule has created it.
-- An application therefore gets the same options whether it sends its schedules or its configure first.
--
-- Returns:    whether the queue was never configured, and has no partition and no group
-- Tables:     queues (update), log_catalog, log_groups (read)
-- Locks:      the queues row FOR UPDATE
create or replace function queen.schedule_queue_adopt_v1(p_queue text)
returns boolean
language plpgsql
as $$
declare
    v_id uuid;
begin
    select q.id into v_id from queen.queues q where q.name = p_queue and q.made_by_schedule for update;
    if not found then
        return false;
    end if;
    update queen.queues q set made_by_schedule = null where q.id = v_id;
    return not exists (select from queen.log_catalog_page_v1(v_id, '', 1))
           and not exists (select from queen.log_groups g where g.queue_id = v_id);
end
$$;
