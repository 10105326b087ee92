-- ack_first_skipped_v1: the first message that an ack without a lease id must not pass.
--
-- Parameters: p_cursor  locked; p_from  its first open offset
--             p_upto    the last offset that the ack completes
--             p_hashes  names of log_ack_resolve_v1
-- Returns:    its offset; NULL = there is none
-- Algorithm:  a completion stands for the messages before it, but not in a batch that a nack has
--             ended. Any of those may have been nacked too, and the cursor records only one nack.
--             So the ack must name them, until they are delivered again or the cursor is rewound.
--             A conflating group skips them anyway.
-- Tables:     log_partitions and those of log_txns_between_v1 (read)
-- Locks:      none; the caller holds the cursor
create or replace function queen.ack_first_skipped_v1(
    p_cursor queen.log_consumers, p_from bigint, p_upto bigint, p_hashes bytea[]
)
returns bigint
language plpgsql stable
as $$
declare
    c_id constant uuid := p_cursor.partition_id;
    c_head constant bigint := greatest(
        p_from, (select partition.log_start from queen.log_partition_v1(c_id) as partition));
begin
    if p_cursor.released_signal = 'job'
        or p_cursor.lease_conflated
        or c_head <= p_cursor.released_upto
        or p_upto = p_from
    then
        return null;
    end if;
    return (
        select min(returned.place)
        from queen.log_txns_between_v1(
            c_id, greatest(c_head, p_cursor.batch_end + 1), least(p_upto, p_cursor.released_end)
        ) as returned
        where queen.ack_key_v1(returned.hash, returned.place) not in (select unnest(p_hashes))
          and returned.hash not in (select unnest(p_hashes))
    );
end
$$;
