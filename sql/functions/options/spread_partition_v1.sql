-- spread_partition_v1: the partition that takes a message. app/log/spread.c has the same rule.
--
-- Parameters: p_hash  of the message's transaction id
--             p_is_job  it was made for a job queue, so a missing queue counts as one. The
--                 deletion of a queue cannot see a timer that is not committed yet.
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.spread_partition_v1(
    p_queue text, p_partition text, p_hash bytea, p_is_job boolean default false
)
returns text
language plpgsql stable
as $$
declare
    c_spread constant int := case
        when p_partition = 'Default' then queen.queue_spread_v1(p_queue)
        else 0
    end;
begin
    if p_is_job and p_partition = 'Default' and c_spread >= 0 then
        if not exists (select from queen.queues q where q.name = p_queue collate "default") then
            return queen.job_partition_name_v1();
        end if;
    end if;
    return case
        when c_spread = 0 then p_partition
        when c_spread < 0 then queen.job_partition_name_v1()
        else 'Default-' || ('x' || encode(substr(p_hash, 13), 'hex'))::bit(32)::bigint % c_spread
    end;
end
$$;
