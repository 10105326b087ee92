-- dlq_read_v2: the dead letter that dlq_read_v1 finds, with its message id, or else its receipt.
--
-- Returns:    one row, or none. A receipt has an empty payload, which dlq_move_v2 never stores.
-- Tables:     log_dlq, dlq_receipts, log_catalog, queues (read)
-- Locks:      none
create or replace function queen.dlq_read_v2(p_id uuid, p_partition_id uuid, p_txn bytea)
returns table (id uuid, message_id uuid, transaction_id bytea, payload bytea,
               queue text, partition text, consumer_group text)
language plpgsql
set enable_seqscan = off
as $$
#variable_conflict use_column
begin
    return query
    select l.id, (select d.message_id from queen.log_dlq d where d.id = l.id), l.transaction_id, l.payload,
           l.queue, l.partition, l.consumer_group
    from queen.dlq_read_v1(p_id, p_partition_id, p_txn) as l;
    if found then
        return;
    end if;
    return query
    select r.id, null::uuid, r.transaction_id, ''::bytea, n.queue, n.partition, r.consumer_group
    from queen.dlq_receipts r
    cross join lateral queen.partition_names_v1(r.partition_id) as n
    where r.id = p_id
       or r.partition_id = queen.job_partition_v1(p_partition_id) and md5(r.transaction_id) = md5(p_txn) and r.transaction_id = p_txn
    order by r.id desc limit 1;
end
$$;
