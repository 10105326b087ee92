-- queue_size_forget_v1: makes the first check of maxSize after this commit count the queue again.
-- A hidden queue counts towards its source.
--
-- Tables:     queues (read), that of queue_size_add_v1
-- Locks:      none
create or replace function queen.queue_size_forget_v1(p_queue_id uuid)
returns void
language plpgsql
as $$
declare
    v_queue record;
begin
    select queues.max_size, queues.filter_of
    into v_queue
    from queen.queues
    where queues.id = p_queue_id;
    if v_queue.filter_of is not null then
        perform queen.queue_size_forget_v1(v_queue.filter_of);
    elsif v_queue.max_size > 0 then
        perform queen.queue_size_add_v1(p_queue_id, null);
    end if;
end
$$;
