-- log_walk_step_v1: takes the next p_step partitions of a walk, and ends the walk with its last ones.
--
-- Returns:    their ids; whether this step is the first and the last of the walk
-- Tables:     log_walks (update, delete), log_catalog (read)
-- Locks:      the log_walks row
create or replace function queen.log_walk_step_v1(p_queue_id uuid, p_group_id bigint, p_step int,
                                                  out ids uuid[], out first boolean, out last boolean)
language plpgsql
as $$
declare
    v_next text := (select w.next from queen.log_walks w where w.queue_id = p_queue_id and w.group_id = p_group_id);
begin
    first := v_next = '';
    select array_agg(k.id) filter (where k.place <= p_step), min(k.name) filter (where k.place > p_step) into ids, v_next
    from queen.log_catalog_page_v1(p_queue_id, v_next, p_step + 1) with ordinality as k (id, name, place);
    last := v_next is null;
    if last then
        delete from queen.log_walks w where w.queue_id = p_queue_id and w.group_id = p_group_id;
    else
        update queen.log_walks w set next = v_next where w.queue_id = p_queue_id and w.group_id = p_group_id;
    end if;
end
$$;
