-- snapshot_oldest_v1: the transaction id from which on PostgreSQL must keep this database's old row
-- versions.
--
-- Returns:    0 if that is under 1,000 transactions ago
-- Algorithm:  the caller's own snapshot stands for all open writers, also prepared ones. A
--             standby's feedback comes through a slot or a session without a database. A vacuum
--             keeps nothing. Any role may see these columns.
-- Tables:     none
-- Locks:      none
create or replace function queen.snapshot_oldest_v1()
returns bigint
language plpgsql stable
as $$
begin
    return coalesce(
        (
            select h.xmin::text::bigint
            from (
                select a.backend_xmin
                from pg_stat_get_activity(null) as a
                where (a.datid <> (
                           select d.oid from pg_database d where d.datname = current_database()
                       )) is not true
                  and a.pid not in (select v.pid from pg_stat_get_progress_info('VACUUM') as v)
                union all
                select s.xmin
                from pg_get_replication_slots() as s
            ) as h (xmin)
            where age(h.xmin) >= 1000
            order by age(h.xmin) desc
            limit 1
        ),
        0);
end
$$;
