-- ephemeral_delete_v2: deletes a queue with its declaration.
--
-- Returns:    answer    of DELETE /api/v1/ephemeral/queue/:queue
--             messages  how many it held; NULL = there was no such queue
-- Tables:     ephemeral_declarations, ephemeral_queues and the rows that belong to it (delete)
-- Locks, in order: the declaration's row, the queue's row
create or replace function queen.ephemeral_delete_v2(
    p_name text, out answer text, out messages bigint
)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off
as $$
declare
    v_declared boolean;
begin
    perform queen.await_standby_v1();
    delete from queen.ephemeral_declarations d where d.name = p_name;
    v_declared := found;
    delete from queen.ephemeral_queues q
    where q.name = p_name
    returning q.length
    into messages;
    messages := coalesce(messages, case when v_declared then 0 end);
    answer := json_build_object(
        'queue', queen.name_plain_v1(p_name),
        'deleted', messages is not null,
        'declared', v_declared);
end
$$;
