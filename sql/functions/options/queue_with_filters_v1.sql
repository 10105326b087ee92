-- queue_with_filters_v1: the ids of a queue and of the hidden queues of its filtered groups.
--
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.queue_with_filters_v1(p_queue text)
returns uuid[]
language plpgsql stable
as $$
declare
    c_id constant uuid := (select queues.id from queen.queues where queues.name = p_queue);
begin
    return case
        when c_id is null then '{}'
        else c_id || array(select queues.id from queen.queues where queues.filter_of = c_id)
    end;
end
$$;
