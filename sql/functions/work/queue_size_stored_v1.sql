-- queue_size_stored_v1: the count that queue_size_v1 has stored within the last five minutes, if
-- any.
--
-- Tables:     queue_sizes (read)
-- Locks:      none
create or replace function queen.queue_size_stored_v1(p_queue_id uuid)
returns setof queen.queue_sizes
language sql stable
as $$
    select s.*
    from queen.queue_sizes s
    where s.queue_id = p_queue_id and s.counted_at > now() - interval '5 minutes'
    order by s.counted_at desc
    limit 1;
$$;
