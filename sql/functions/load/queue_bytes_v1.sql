-- queue_bytes_v1: a queue's row of queue_bytes, read without its old versions.
--
-- Tables:     queue_bytes (read)
-- Locks:      none
create or replace function queen.queue_bytes_v1(p_queue_id uuid)
returns setof queen.queue_bytes
language sql stable
as $$
    select counted.*
    from queen.queue_bytes counted
    where counted.queue_id = p_queue_id
    order by counted.generation desc
    limit 1;
$$;
