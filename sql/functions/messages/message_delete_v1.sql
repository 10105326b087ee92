-- message_delete_v1: deletes the dead letters of a message, of every group.
--
-- Parameters: p_partition_id, p_txn  its address
-- Returns:    how many there were
-- Tables:     log_dlq (delete)
-- Locks:      the rows, ascending by id
create or replace function queen.message_delete_v1(p_partition_id uuid, p_txn bytea)
returns bigint
language sql
set enable_seqscan = off
as $$
    select queen.await_standby_v1();
    with letters as materialized (
        select d.id from queen.log_dlq d
        where d.id = any (array(
            select a.id from queen.dlq_of_address_v1(queen.scope_partition_v1(p_partition_id), p_txn) as a))
        order by d.id for update
    ), gone as (
        delete from queen.log_dlq d where d.id = any (array(select l.id from letters l)) returning 1
    )
    select count(*) from gone;
$$;
