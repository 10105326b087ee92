-- queue_size_add_v1: records that this transaction adds messages to a queue that has maxSize.
--
-- Parameters: p_messages  at most so many; NULL = an unknown number
-- Tables:     queue_additions (insert, update)
-- Locks:      none: each transaction has a row of its own
create or replace function queen.queue_size_add_v1(p_queue_id uuid, p_messages bigint)
returns void
language plpgsql
as $$
begin
    insert into queen.queue_additions as addition (queue_id, messages)
    values (p_queue_id, p_messages)
    on conflict (queue_id, writer)
    do update set messages = addition.messages + excluded.messages;
end
$$;
