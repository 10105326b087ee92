-- lease_partitions_purge_v1: one bounded step of deleting the records of leases that have ended.
--
-- Returns:    rows deleted
-- Tables:     lease_partitions (delete), log_consumers (read)
-- Locks:      lease_partitions FOR UPDATE SKIP LOCKED
create or replace function queen.lease_partitions_purge_v1(p_max_rows int)
returns bigint
language sql
set enable_seqscan = off set enable_bitmapscan = off
as $$
    with gone as (
        delete from queen.lease_partitions k
        where k.ctid = any (array(
                      select l.ctid
                      from queen.lease_partitions l
                      where not exists (
                                select
                                from unnest(l.partition_ids) as p (id),
                                     queen.log_cursor_v1(p.id, l.consumer_group) as c
                                where queen.lease_is_held_v1(
                                          row(c.*), l.worker_id collate "default", now())
                            )
                      order by l.worker_id
                      limit p_max_rows
                      for update of l skip locked
                  ))
        returning 1
    )
    select count(*)
    from gone;
$$;
