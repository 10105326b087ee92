-- dlq_read_v1: one dead letter, for its replay.
--
-- Parameters: p_id  its id; NULL: the newest of the address is meant
--             p_partition_id, p_txn  the address
-- Returns:    one row, or none
-- Tables:     log_dlq, log_catalog, queues (read)
-- Locks:      none
create or replace function queen.dlq_read_v1(p_id uuid, p_partition_id uuid, p_txn bytea)
returns table (id uuid, queue text, partition text, consumer_group text, transaction_id bytea, payload bytea)
language plpgsql
set enable_seqscan = off
as $$
declare
    c_id constant uuid := coalesce(p_id, (select a.id from queen.dlq_of_address_v1(p_partition_id, p_txn) as a
                                          order by a.failed_at desc, a.id limit 1));
begin
    return query
    select d.id, n.queue, n.partition, d.consumer_group, d.transaction_id, d.payload
    from queen.log_dlq d
    cross join lateral queen.partition_names_v1(d.partition_id) as n
    where d.id = c_id;
    if not found then -- which tells a repeated replay that the first one succeeded
        perform queen.await_standby_v1();
    end if;
end
$$;
