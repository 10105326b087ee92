-- log_passed_range_add_v1: remembers that an ack has settled messages that it did not name.
--
-- Parameters: p_worker, p_expires_at  the live lease that delivered them
--             p_first, p_last  the offsets that the ack settled; p_named  its hashes, 16 bytes each
--             p_batch_start, p_batch_end  the offsets that the lease delivered
-- Algorithm:  only such an ack calls this. It reads no hashes, so that acking a batch by its last
--             message costs one small row. The cursor cannot keep the range, because its next lease
--             may end before the steps of this one arrive.
-- Tables:     log_passed_ranges (insert)
-- Locks:      none; the caller holds the cursor
create or replace function queen.log_passed_range_add_v1(
    p_partition_id uuid,
    p_group text,
    p_worker text,
    p_expires_at timestamptz,
    p_first bigint,
    p_last bigint,
    p_named bytea,
    p_batch_start bigint,
    p_batch_end bigint
)
returns void
language plpgsql
as $$
begin
    insert into queen.log_passed_ranges (
        partition_id, consumer_group, worker_id, first_offset, last_offset, named, lease_expires_at,
        lease_offsets)
    values (
        p_partition_id, p_group, p_worker, p_first, p_last, p_named, p_expires_at,
        int8range(least(p_batch_start, p_first), greatest(p_batch_end, p_last), '[]'))
    on conflict
    do nothing;
end
$$;
