-- schedule_queue_adopt_v1: lets the first configure treat a queue as new if only a schedule or a
-- delayed push has created it.
-- An application therefore gets the same options whether it sends those or its configure first.
--
-- Returns:    whether the queue was never configured, and has had no message and no group
-- Tables:     queues (update), log_catalog, log_partitions, those of queue_readers_v1 (read)
-- Locks:      the queues row FOR UPDATE
create or replace function queen.schedule_queue_adopt_v1(p_queue text)
returns boolean
language plpgsql
as $$
declare
    v_id uuid;
begin
    select q.id
    into v_id
    from queen.queues q
    where q.name = p_queue and q.made_by_schedule
    for update;
    if not found then
        return false;
    end if;
    update queen.queues q
    set made_by_schedule = null
    where q.id = v_id;
    return not exists (
            select
            from queen.log_catalog k -- a delayed push makes an empty partition
            where k.queue_id = v_id
              and (select p.last_offset from queen.log_partitions p where p.id = k.id) >= 0
        )
        and not exists (select from queen.queue_readers_v1(v_id));
end
$$;
