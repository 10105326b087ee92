-- kv_versions_raise_v1: raises kv_version_seq to the clock in microseconds, if it lags.
--
-- Algorithm:  the lock keeps a slow caller from setting an earlier time. Rolling back the block
--             frees the lock at once, and does not undo setval.
--             It runs as the owner, because the broker's role may not set sequences.
-- Tables:     none
-- Locks:      an advisory lock, under which it waits for nothing
create or replace function queen.kv_versions_raise_v1()
returns void
language plpgsql
security definer
set search_path = pg_catalog, pg_temp
as $$
begin
    perform pg_advisory_xact_lock(hashtextextended('queen.kv_version_seq', 42));
    if queen.kv_versions_lag_v1() then
        perform setval(
            'queen.kv_version_seq', (extract(epoch from clock_timestamp()) * 1000000)::bigint);
    end if;
    raise sqlstate 'QK002';
exception when sqlstate 'QK002' then
    null;
end
$$;
