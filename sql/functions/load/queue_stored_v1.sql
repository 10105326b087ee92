-- queue_stored_v1: how many partitions and messages a queue has, for a call that must answer soon
-- at any size.
--
-- Algorithm:  queue_load_v1 looks up each active partition. If they are very many, one scan of the
--             table is far quicker.
-- Tables:     log_partitions (read), those of queue_load_v1
-- Locks:      none
create or replace function queen.queue_stored_v1(
    p_queue_id uuid, out partitions bigint, out messages bigint
)
language plpgsql stable
set enable_seqscan = on set plan_cache_mode = force_custom_plan
as $$
begin
    if exists (select from queen.log_listed_v1(p_queue_id, 0) offset 10000) then
        select count(*), sum(p.last_offset + 1 - p.log_start)
        into partitions, messages
        from queen.log_partitions p
        where p.queue_id = p_queue_id;
    else
        select coalesce(sum(l.partitions), 0), coalesce(sum(l.total), 0)
        into partitions, messages
        from queen.queue_load_v1(array[p_queue_id]) as l;
    end if;
end
$$;
