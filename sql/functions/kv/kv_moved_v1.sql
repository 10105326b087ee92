-- kv_moved_v1: the generation of a key's row, if the row has left the first one.
--
-- Returns:    one row or none
-- Algorithm:  an insert does not conflict with such a row, so whoever inserts a key calls this in a
--             later statement.
--             That is enough: the row was once in the first generation, and the insert waited until
--             it had left.
-- Tables:     kv (read)
-- Locks:      none
create or replace function queen.kv_moved_v1(p_ns text, p_key text)
returns table (generation bigint)
language sql stable
as $$
    select k.generation
    from queen.kv k
    where k.namespace = p_ns and k.key = p_key and k.generation < queen.kv_first_generation_v1()
    order by k.generation desc
    limit 1;
$$;
