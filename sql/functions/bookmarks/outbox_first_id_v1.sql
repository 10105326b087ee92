-- outbox_first_id_v1: the lowest id in the outbox, found from a bookmark.
--
-- Returns:    NULL if the outbox is empty
-- Tables:     outbox (read)
-- Locks:      none
create or replace function queen.outbox_first_id_v1()
returns bigint
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    c_bookmark constant record := queen.bookmark_v1('outbox');
    v_first bigint := 0;
begin
    if c_bookmark.began_at is not null then
        select least(c_bookmark.place::bigint, min(n.id))
        into v_first
        from queen.bookmark_writers_v1('outbox') as w,
             lateral (
                 select o.id
                 from queen.outbox o
                 where o.pushed_by between w.low and w.high
                 offset 0
             ) as n;
    end if;
    select o.id
    into v_first
    from queen.outbox o
    where o.id >= v_first
    order by o.id
    limit 1;
    perform queen.bookmark_set_v1('outbox', v_first::text);
    return v_first;
end
$$;
