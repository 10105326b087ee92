-- dlq_read_v2: one dead letter for its replay, or else its receipt.
--
-- Parameters: p_id  NULL = the newest with p_partition_id and p_txn
-- Returns:    one row, or none. A receipt has an empty payload, which dlq_move_v2 never stores.
-- Tables:     log_dlq, dlq_receipts, log_catalog, queues (read), those of job_letters_settle_v1
-- Locks:      those of job_letters_settle_v1
create or replace function queen.dlq_read_v2(p_id uuid, p_partition_id uuid, p_txn bytea)
returns table (
    id uuid,
    message_id uuid,
    transaction_id bytea,
    payload bytea,
    queue text,
    partition text,
    consumer_group text
)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off
as $$
#variable_conflict use_column
declare
    c_id constant uuid := coalesce(
        p_id,
        (
            select a.id
            from queen.dlq_of_address_v1(p_partition_id, p_txn) as a
            order by a.failed_at desc, a.id
            limit 1
        ));
begin
    perform queen.job_letters_settle_v1(row(g.*), d.partition_id)
    from queen.log_dlq d,
         lateral (select * from queen.log_groups x where x.id = d.rewound_for limit 1) as g
    where d.id = c_id;
    return query
    select d.id, d.message_id, d.transaction_id, d.payload, n.queue, n.partition, d.consumer_group
    from queen.log_dlq d
    cross join lateral queen.partition_names_v1(d.partition_id) as n
    where d.id = c_id;
    if found then
        return;
    end if;
    -- the answer tells a repeated replay that the first one succeeded
    perform queen.await_standby_v1();
    return query
    select r.id, null::uuid, r.transaction_id, ''::bytea, n.queue, n.partition, r.consumer_group
    from (
        select *
        from queen.dlq_receipts x
        where x.id = p_id
        union all
        select *
        from queen.dlq_receipts x
        where x.partition_id = queen.job_partition_v1(p_partition_id)
          and sha256(x.transaction_id) = sha256(p_txn)
          and x.transaction_id = p_txn
    ) as r
    cross join lateral queen.partition_names_v1(r.partition_id) as n
    order by r.id desc
    limit 1;
end
$$;
