-- spread_partition_v1: the partition that takes a message. app/log/spread.c has the same rule.
--
-- Parameters: p_hash  of the message's transaction id
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.spread_partition_v1(p_queue text, p_partition text, p_hash bytea)
returns text
language sql stable
as $$
    select case when p_partition <> 'Default' then p_partition
                else coalesce('Default-' || ('x' || encode(substr(p_hash, 13), 'hex'))::bit(32)::bigint
                                            % nullif(queen.queue_spread_v1(p_queue), 0), p_partition) end;
$$;
