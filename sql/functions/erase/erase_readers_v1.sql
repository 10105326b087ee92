-- erase_readers_v1: the queues that may hold copies of a partition, each after its sources.
--
-- Parameters: p_override  the call also erases in protected readers
-- Returns:    name    the stored one; NULL if the token does not cover the queue
--             reason  as erase_reader_reason_v1
-- Tables:     those of the functions called (read)
-- Locks:      none
create or replace function queen.erase_readers_v1(
    p_queue text, p_partition text, p_override boolean
)
returns table (name text, reason text)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set jit = off
as $$
declare
    v_waiting text[] := queen.erase_holders_v1(p_queue, p_partition);
    c_holders constant text[] := v_waiting || p_queue;
    v_erased text[] := array[p_queue];
    v_ready text[];
    v_reader text;
begin
    while v_waiting <> '{}' loop
        -- Take those that wait for no source, or all if they form a loop.
        select coalesce(array_agg(waiting.name order by waiting.name), v_waiting)
        into v_ready
        from unnest(v_waiting) as waiting (name)
        where not exists (
            select
            from queen.erase_origins_v1(p_partition) as origin
            where origin.reader = waiting.name and origin.source = any (v_waiting)
        );
        foreach v_reader in array v_ready loop
            reason := queen.erase_reader_reason_v1(
                v_reader, p_partition, c_holders, v_erased, p_override);
            name := case when reason is distinct from 'hidden' then v_reader end;
            return next;
            if reason is null then
                v_erased := v_erased || v_reader;
            end if;
            v_waiting := array_remove(v_waiting, v_reader);
        end loop;
    end loop;
end
$$;
