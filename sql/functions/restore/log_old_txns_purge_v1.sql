-- log_old_txns_purge_v1: one bounded step of purging log_old_txns.
--
-- Parameters: p_max_rows; p_keep_s  how long a row is kept
-- Returns:    rows handled
-- Algorithm:  a row that a live lease covers is kept for another p_keep_s, because its segment may
--             be gone.
-- Tables:     log_old_txns (update, delete), log_consumers (read)
-- Locks:      log_old_txns FOR UPDATE SKIP LOCKED
create or replace function queen.log_old_txns_purge_v1(p_max_rows int, p_keep_s int)
returns bigint
language sql
set enable_seqscan = off set enable_bitmapscan = off
as $$
    with due as materialized (
        select o.ctid as place,
               exists (
                   select
                   from queen.log_partition_v1(o.partition_id) as p,
                        queen.log_cursors_v1(row(p.*)) as c
                   where queen.lease_is_live_v1(c.cursor, now())
                     and (c.cursor).attempt_offset <= o.end_offset
                     and (c.cursor).batch_end >= o.base_offset
               ) as leased
        from queen.log_old_txns o
        where o.kept_at < now() - make_interval(secs => p_keep_s)
        order by o.kept_at
        limit p_max_rows
        for update skip locked
    ), kept as (
        update queen.log_old_txns o
        set kept_at = now()
        where o.ctid = any (array(select d.place from due d where d.leased))
    ), gone as (
        delete from queen.log_old_txns o
        where o.ctid = any (array(select d.place from due d where not d.leased))
    )
    select count(*)
    from due;
$$;
