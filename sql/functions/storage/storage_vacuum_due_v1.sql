-- storage_vacuum_due_v1: the table in which a vacuum would free the most.
--
-- Parameters: p_tables  names in the schema
-- Returns:    its position, from 1; NULL if none has half a MiB to gain
-- Algorithm:  the dead rows' share of the table and of its TOAST table. A crash empties the
--             statistics, so until the next vacuum, whatever the counted rows cannot fill may be
--             dead too.
-- Tables:     none
-- Locks:      ACCESS SHARE on each table, briefly
create or replace function queen.storage_vacuum_due_v1(p_tables text[])
returns int
language sql
as $$
    select t.position::int
    from unnest(p_tables) with ordinality as t (name, position)
    join pg_class c
        on c.oid = format('queen.%I', t.name)::regclass, unnest(
            array[c.oid, c.reltoastrelid]) as r (oid), lateral (
            select pg_relation_size(r.oid)::numeric, pg_stat_get_live_tuples(r.oid),
                   pg_stat_get_dead_tuples(r.oid),
                   pg_stat_get_vacuum_count(r.oid) + pg_stat_get_autovacuum_count(r.oid)
        ) as s (size, live, dead, vacuums), greatest(
            least(s.size * s.dead / (s.live + s.dead + 1), 2048 * s.dead),
            case when s.vacuums = 0 then s.size - 4096 * s.live end) as gain
    group by t.position
    having sum(gain) > 1 << 19
    order by sum(gain) desc
    limit 1;
$$;
