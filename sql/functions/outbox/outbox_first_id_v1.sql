-- outbox_first_id_v1: the lowest id in the outbox, found without reading the old versions of drained rows.
--
-- Returns:    NULL if the outbox is empty
-- Algorithm:  the session remembers its last answer and that answer's snapshot. A row with a lower id was not visible
--             then, so its transaction was running or had not begun. The memory holds for every caller, so a pooler
--             may share it, and it ends with the session, so it cannot outlive a failover. Once a minute the search
--             starts from the beginning, for rows that were restored with the id of another transaction.
-- Tables:     outbox (read)
-- Locks:      none
create or replace function queen.outbox_first_id_v1()
returns bigint
language plpgsql stable
as $$
declare
    c_last constant text[] := nullif(current_setting('queen.outbox_seen', true), '');
    c_snapshot constant pg_snapshot := c_last[1];
    v_from bigint := c_last[2];
    v_expires timestamptz := c_last[3];
    v_first bigint;
begin
    if now() between v_expires - interval '1 minute' and v_expires then
        -- "offset 0" keeps the planner from finding the minimum along the primary key.
        select least(v_from, min(n.id)) into v_from
        from (select o.id from queen.outbox o where o.pushed_by >= pg_snapshot_xmax(c_snapshot)
              union all
              select o.id from queen.outbox o where o.pushed_by = any (array(select pg_snapshot_xip(c_snapshot)))
              offset 0) as n;
    else
        v_from := 0;
        v_expires := now() + interval '1 minute';
    end if;
    select o.id into v_first from queen.outbox o where o.id >= v_from order by o.id limit 1;
    -- A snapshot does not list its own transaction, which may still push. On a standby it lists no running ones.
    if pg_current_xact_id_if_assigned() is null and not pg_is_in_recovery() then
        perform set_config('queen.outbox_seen', array[pg_current_snapshot()::text, v_first::text, v_expires::text]::text, false);
    end if;
    return v_first;
end
$$;
