-- message_delete_v1: deletes the dead letters of a message, of every group.
--
-- Parameters: p_partition_id, p_txn  its address
-- Returns:    how many there were
-- Tables:     those of dlq_delete_v1
-- Locks:      the rows, ascending by id
create or replace function queen.message_delete_v1(p_partition_id uuid, p_txn bytea)
returns bigint
language sql
set enable_seqscan = off set enable_bitmapscan = off
as $$
    select queen.await_standby_v1();
    select queen.dlq_delete_v1(array(
        select d.id from queen.log_dlq d
        where d.id = any (array(
            select a.id from queen.dlq_of_address_v1(queen.scope_partition_v1(p_partition_id), p_txn) as a))
        order by d.id for update), 'purged');
$$;
