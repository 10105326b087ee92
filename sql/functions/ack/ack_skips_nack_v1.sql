-- ack_skips_nack_v1: whether an ack without a lease id would lose a message that was nacked.
--
-- Parameters: p_cursor  locked. The ack completes a message behind its released_offset, which is
--                 open.
--             p_hashes  of the ack
-- Algorithm:  a completion stands for the messages before it, but not for one that its consumer has
--             asked to get again. That ends when the message is delivered again, or if the ack
--             names it. A conflating group skips such a message anyway.
-- Tables:     log_partitions and those of log_txns_between_v1 (read)
-- Locks:      none; the caller holds the cursor
create or replace function queen.ack_skips_nack_v1(p_cursor queen.log_consumers, p_hashes bytea[])
returns boolean
language plpgsql stable
as $$
declare
    c_id constant uuid := p_cursor.partition_id;
    c_nacked constant bigint := p_cursor.released_offset;
begin
    return p_cursor.released_signal in ('failed', 'retry')
        and (c_nacked <= p_cursor.batch_end) is not true
        and not p_cursor.lease_conflated
        and c_nacked >= (select partition.log_start from queen.log_partition_v1(c_id) as partition)
        and not exists (
            select
            from queen.log_txns_between_v1(c_id, c_nacked, c_nacked) as nacked
            where nacked.hash = any (p_hashes)
        );
end
$$;
