-- ephemeral_reset_v1: empties a queue and forgets its groups. Its new id makes acks of earlier
-- messages stale.
--
-- Returns:    the answer of POST /api/v1/ephemeral/reset
-- Tables:     ephemeral_queues (delete, insert) and the rows that belong to it
-- Locks:      the queue's row
create or replace function queen.ephemeral_reset_v1(p_name text)
returns text
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off
as $$
declare
    v_dropped bigint;
begin
    delete from queen.ephemeral_queues q
    where q.name = p_name
    returning q.length
    into v_dropped;
    if found then
        insert into queen.ephemeral_queues (name) values (p_name);
    end if;
    return json_build_object(
        'queue', queen.name_plain_v1(p_name),
        'dropped', coalesce(v_dropped, 0));
end
$$;
