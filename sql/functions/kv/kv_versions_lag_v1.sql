-- kv_versions_lag_v1: whether kv_version_seq is over a second behind the clock in microseconds.
--
-- Tables:     none
-- Locks:      none
create or replace function queen.kv_versions_lag_v1()
returns boolean
language sql
as $$
    select coalesce(pg_sequence_last_value('queen.kv_version_seq'), 0)
           < (date_part('epoch', clock_timestamp()) - 1) * 1000000;
$$;
