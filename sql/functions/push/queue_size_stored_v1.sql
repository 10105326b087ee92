-- queue_size_stored_v1: the count that queue_size_v1 has stored last, if any. It may have expired.
--
-- Tables:     queue_sizes (read)
-- Locks:      none
create or replace function queen.queue_size_stored_v1(p_queue_id uuid)
returns setof queen.queue_sizes
language sql stable
as $$
    select stored.*
    from queen.queue_sizes stored
    where stored.queue_id = p_queue_id
    order by stored.counted_at desc
    limit 1;
$$;
