-- spread_partition_v1: the partition that takes a message. app/log/spread.c has the same rule.
--
-- Parameters: p_hash  of the message's transaction id
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.spread_partition_v1(p_queue text, p_partition text, p_hash bytea)
returns text
language plpgsql stable
as $$
declare
    c_spread constant int := case
        when p_partition = 'Default' then queen.queue_spread_v1(p_queue)
        else 0
    end;
begin
    return case
        when c_spread = 0 then p_partition
        when c_spread < 0 then queen.job_partition_name_v1()
        else 'Default-' || ('x' || encode(substr(p_hash, 13), 'hex'))::bit(32)::bigint % c_spread
    end;
end
$$;
