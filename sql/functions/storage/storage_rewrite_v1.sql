-- storage_rewrite_v1: returns the space of one mostly empty table to the file system.
--
-- Parameters: p_max_bytes  the largest copy that there is room for; at most 64 MiB are copied,
--                 because requests wait
-- Returns:    the table and the bytes freed, or no row
-- Algorithm:  CLUSTER, which unlike VACUUM FULL runs in a function, and so for a role that owns
--             nothing. It also copies deleted rows that an open snapshot can see, so every row that
--             no vacuum has removed counts as a full-sized one. The statistics choose the
--             candidates, and the visible rows are then measured along the primary key, as CLUSTER
--             reads them, until they exceed the limit. The caller limits the time.
-- Tables:     any of the schema
-- Locks:      an advisory lock (tried), then ACCESS EXCLUSIVE on one table. It waits 0.1 s at most,
--             and holds no other table.
create or replace function queen.storage_rewrite_v1(p_max_bytes bigint)
returns table (name text, freed bigint)
language plpgsql
security definer
set search_path = pg_catalog, pg_temp set lock_timeout = '100ms' set enable_sort = off
as $$
declare
    c_most constant bigint := least(p_max_bytes, 64 << 20);
    c_row constant int := 2048; -- the most that a row or a TOAST chunk takes
    v_table record;
    v_too_large boolean;
begin
    if not pg_try_advisory_xact_lock(hashtextextended('queen.storage_rewrite', 42)) then
        return;
    end if;
    for v_table in
        select c.oid::regclass as id,
               b.*,
               k.relname as index,
               (
                   select string_agg(pg_get_indexdef(k.oid, n, false), ', ' order by n)
                   from generate_series(1, p.indnkeyatts) as n
               ) as key,
               (
                   select string_agg(format('coalesce(pg_column_size(t.%I), 0)', a.attname), ' + ')
                   from pg_attribute a
                   where a.attrelid = c.oid and a.attnum > 0 and not a.attisdropped
               ) as width,
               (select 32 + 64 * count(*) from pg_index i where i.indrelid = c.oid) as overhead
        from (
            select x.oid, x.reltoastrelid
            from pg_class x
            where x.relnamespace = 'queen'::regnamespace and x.relkind = 'r'
            offset 0
        ) as c
        join pg_index p on p.indrelid = c.oid and p.indisprimary
        join pg_class k
            on k.oid = p.indexrelid, lateral (
                select pg_total_relation_size(c.oid),
                       c_row
                           * (pg_stat_get_dead_tuples(c.oid)
                                  + pg_stat_get_dead_tuples(c.reltoastrelid)),
                       c_row * pg_stat_get_live_tuples(c.reltoastrelid)
                           + 64 * pg_stat_get_live_tuples(c.oid)
            ) as b (size, dead, live)
        -- A crash empties the statistics, and a vacuum restores them.
        where pg_stat_get_vacuum_count(c.oid) + pg_stat_get_autovacuum_count(c.oid) > 0
          and b.dead + b.live <= least(c_most, (b.size - (1 << 20)) / 3)
        order by b.size desc
    loop
        -- The block releases its locks unless it succeeds.
        begin
            execute format(
                    'select exists (select from (select sum(%s + $1) '
                    'over (order by %s rows unbounded preceding) as bytes
                                                        from %s t) as w where w.bytes > $2)',
                    v_table.width, v_table.key, v_table.id) into v_too_large
                using v_table.overhead,
                least(c_most, v_table.size / 3) - v_table.dead;
            if v_too_large then
                raise program_limit_exceeded;
            end if;
            execute format('cluster %s using %I', v_table.id, v_table.index);
            execute format('alter table %s set without cluster', v_table.id);
            name := v_table.id;
            freed := v_table.size - pg_total_relation_size(v_table.id);
            return next;
            return;
        exception when lock_not_available or deadlock_detected or program_limit_exceeded then
            continue;
        end;
    end loop;
end
$$;
