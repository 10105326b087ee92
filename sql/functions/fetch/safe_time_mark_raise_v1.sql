-- safe_time_mark_raise_v1: raises the safe time mark to the start of this transaction, and returns
-- the mark.
--
-- Algorithm:  the mark stays while another call raises it, and in a read-only database. A lower
--             safeTime only repeats reports.
--             The commit waits for the local disk but not for a standby, so the caller must write
--             nothing else.
--             It runs as the owner, because the broker's role may not set sequences.
-- Tables:     none
-- Locks:      an advisory lock (tried)
create or replace function queen.safe_time_mark_raise_v1()
returns timestamptz
language plpgsql
security definer
set search_path = pg_catalog, pg_temp
as $$
begin
    if current_setting('transaction_read_only') = 'off'
        and pg_try_advisory_xact_lock(hashtextextended('queen.safe_time_mark', 42))
    then
        if now() > queen.safe_time_mark_v1() then
            set local synchronous_commit = local;
            perform setval('queen.safe_time_mark', (extract(epoch from now()) * 1000000)::bigint);
        end if;
    end if;
    return queen.safe_time_mark_v1();
end
$$;
