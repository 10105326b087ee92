-- ephemeral_delete_v1: deletes a queue with its declaration.
--
-- Returns:    the answer of DELETE /api/v1/ephemeral/queue/:queue
-- Tables:     ephemeral_declarations, ephemeral_queues and the rows that belong to it (delete)
-- Locks, in order: the declaration's row, the queue's row
create or replace function queen.ephemeral_delete_v1(p_name text)
returns text
language plpgsql
set enable_seqscan = off -- the session keeps the plans of the cascading deletes
set jit = off
as $$
declare
    v_declared boolean;
begin
    perform queen.await_standby_v1();
    delete from queen.ephemeral_declarations d where d.name = p_name;
    v_declared := found;
    delete from queen.ephemeral_queues q where q.name = p_name;
    return json_build_object('queue', queen.name_plain_v1(p_name), 'deleted', found or v_declared, 'declared', v_declared);
end
$$;
