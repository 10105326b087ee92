-- dlq_of_address_v1: the dead letters of a message, in all groups.
--
-- Parameters: p_partition_id, p_txn  its address. The id of a job also gives the offset.
-- Algorithm:  the range and its order select the index log_dlq_address, whatever the statistics
--             say.
-- Tables:     log_dlq (read)
-- Locks:      none
create or replace function queen.dlq_of_address_v1(p_partition_id uuid, p_txn bytea)
returns table (id uuid, failed_at timestamptz)
language plpgsql stable strict
set enable_sort = off
as $$
begin
    return query
    select d.id, d.failed_at
    from queen.log_dlq d
    where d.partition_id = queen.job_partition_v1(p_partition_id)
      and sha256(d.transaction_id) between sha256(p_txn) and sha256(p_txn)
      and d.transaction_id = p_txn
      and (d."offset" = queen.job_offset_v1(p_partition_id)) is not false
    order by sha256(d.transaction_id);
end
$$;
