-- outbox_pending_v1: one look of a call that waits until the keeper has moved the pushes that it
-- must see.
--
-- Parameters: p_transaction_id  '' = any
--             p_upto  upto of the last look, so that later pushes cannot prolong the wait; 0 = this
--                 is the first
-- Returns:    no row if none is left; stalled  no keeper will move them now
-- Tables:     outbox, system_state (read)
-- Locks:      none
create or replace function queen.outbox_pending_v1(
    p_queue text, p_transaction_id text, p_upto bigint
)
returns table (upto bigint, stalled boolean)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
begin
    if p_transaction_id <> '' then
        perform
        from queen.outbox o
        where o.queue = p_queue collate "C"
          and o.transaction_id = p_transaction_id collate "C"
          and (p_upto = 0 or o.id <= p_upto)
        limit 1;
    elsif queen.outbox_first_id_v1() is not null
    then -- it passes the old versions of drained rows
        perform
        from queen.outbox o
        where o.queue = p_queue collate "C" and (p_upto = 0 or o.id <= p_upto)
        limit 1;
    end if;
    if found then
        return query
        select coalesce(
                   nullif(p_upto, 0), (select o.id from queen.outbox o order by o.id desc limit 1)),
               m.push
        from queen.maintenance_get_v1() as m;
    end if;
end
$$;
