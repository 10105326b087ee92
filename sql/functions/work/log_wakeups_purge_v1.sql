-- log_wakeups_purge_v1: one bounded step of deleting the changes that are too old for
-- log_recent_changes_v1.
--
-- Returns:    rows deleted
-- Tables:     log_wakeups (delete)
-- Locks:      those rows, never waiting
create or replace function queen.log_wakeups_purge_v1(p_max_rows int)
returns bigint
language sql
set enable_seqscan = off set enable_bitmapscan = off
as $$
    with gone as (
        delete from queen.log_wakeups c
        where c.ctid = any (array(
                      select x.ctid
                      from queen.log_wakeups x
                      where x.changed_at < now() - interval '3 minutes'
                      order by x.changed_at
                      limit p_max_rows
                      for update skip locked
                  ))
        returning 1
    )
    select count(*)
    from gone;
$$;
