-- ack_redelivered_v1: the completed items that an ack leaves open, because a nack precedes them.
--
-- Parameters: p_hashes, p_statuses, p_offsets  aligned, as of log_ack_resolve_v1; keys, if the
--                 items give offsets
--             p_committed  the cursor after the ack, and after the filing of its dead letter
-- Returns:    {"redeliveredHashes"}, or {} if there is none
create or replace function queen.ack_redelivered_v1(
    p_hashes bytea[], p_statuses text[], p_offsets bigint[], p_committed bigint
)
returns jsonb
language plpgsql immutable
as $$
begin
    if (p_committed < any (p_offsets) and 'completed' = any (p_statuses)) is not true then
        return '{}';
    end if;
    return (
        select jsonb_strip_nulls(
            jsonb_build_object('redeliveredHashes', jsonb_agg(encode(item.hash, 'hex'))))
        from unnest(p_hashes, p_statuses, p_offsets) as item (hash, status, place)
        where item.status = 'completed' and item.place > p_committed
    );
end
$$;
