-- transaction_names_batch_v1: whether acks complete exactly a cursor's batch, in its order.
--
-- The ack registry answers this on the host that has delivered the batch. Behind a balancer, the
-- acks often reach another.
--
-- Parameters: p_cursor  has a lease, of whose batch nothing is acked yet
-- Returns:    false also if the acks give offsets, or the batch's hashes are purged
-- Tables:     those of log_hashes_v1 (read)
create or replace function queen.transaction_names_batch_v1(
    p_ack queen.cursor_acks, p_cursor queen.log_consumers
)
returns boolean
language plpgsql stable
as $$
declare
    c_first constant bigint := p_cursor.attempt_offset;
    c_bytes constant int := length(p_ack.hashes);
begin
    if c_bytes <> 16 * (p_cursor.batch_end - c_first + 1)
        or p_ack.statuses ~ '[^c]'
        or p_cursor.lease_conflated
        or queen.ack_given_v1(p_ack.errors) is not null
    then
        return false;
    end if;
    -- A start below 1 shortens the substring, so each row gives just its part of the batch.
    return p_ack.hashes is not distinct from (
        select string_agg(
                   substring(
                       hash_row.hashes
                       from 16 * (c_first - hash_row.base_offset)::int + 1 for c_bytes),
                   '' order by hash_row.base_offset)
        from queen.log_hashes_v1() hash_row
        where hash_row.partition_id = p_cursor.partition_id
          and hash_row.end_offset >= c_first
          and hash_row.base_offset <= p_cursor.batch_end
          and hash_row.base_offset >= (
              select head.base_offset
              from queen.log_hashes_v1() head
              where head.partition_id = p_cursor.partition_id and head.base_offset <= c_first
              order by head.base_offset desc
              limit 1
          )
    );
end
$$;
