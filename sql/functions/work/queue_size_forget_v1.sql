-- queue_size_forget_v1: makes the first check of maxSize after this commit count the queue again.
--
-- Tables:     queues (read), that of queue_size_add_v1
-- Locks:      none
create or replace function queen.queue_size_forget_v1(p_queue_id uuid)
returns void
language plpgsql
as $$
begin
    perform queen.queue_size_add_v1(queues.id, null)
    from queen.queues
    where queues.id = p_queue_id and queues.max_size > 0;
end
$$;
