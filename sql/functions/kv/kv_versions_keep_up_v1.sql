-- kv_versions_keep_up_v1: keeps new versions and lock tokens within a second of the clock.
--
-- Algorithm:  a restore or a failover can set the sequence back, but not the clock. Each takes over
--             a second, so the first write after it raises the sequence above all that were issued.
--             A role that was set up without queenctl grant may not raise it; doctor says so.
-- Tables:     none
-- Locks:      that of kv_versions_raise_v1
create or replace function queen.kv_versions_keep_up_v1()
returns void
language plpgsql
as $$
begin
    if queen.kv_versions_lag_v1()
        and has_function_privilege('queen.kv_versions_raise_v1()', 'execute')
    then
        perform queen.kv_versions_raise_v1();
    end if;
end
$$;
