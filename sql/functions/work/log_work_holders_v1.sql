-- log_work_holders_v1: the open transactions that have called log_work_hold_v1.
--
-- Returns:    transaction  its virtual id; position  none of its rows in log_work is lower
-- Tables:     pg_locks (read)
-- Locks:      none
create or replace function queen.log_work_holders_v1()
returns table (pid int, transaction text, "position" bigint)
language sql
as $$
    select l.pid, l.virtualtransaction, l.objid::bigint << 14
    from pg_locks l
    where l.locktype = 'advisory'
      and l.classid = x'71776b66'::int
      and l.objsubid = 2
      and l.database = (select d.oid from pg_database d where d.datname = current_database());
$$;
