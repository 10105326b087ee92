-- sqs_keys_purge_v1: one bounded step of deleting expired deduplication keys.
--
-- Returns:    rows deleted
-- Tables:     sqs_keys (delete)
-- Locks:      those rows, never waiting
create or replace function queen.sqs_keys_purge_v1(p_max_rows int)
returns bigint
language sql
set enable_seqscan = off set enable_bitmapscan = off
as $$
    with gone as (
        delete from queen.sqs_keys k
        where k.ctid = any (array(
                      select x.ctid
                      from queen.sqs_keys x
                      where x.expires_at <= now()
                      order by x.expires_at
                      limit p_max_rows
                      for update skip locked
                  ))
        returning 1
    )
    select count(*)
    from gone;
$$;
