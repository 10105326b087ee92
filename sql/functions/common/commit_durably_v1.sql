-- commit_durably_v1: undoes QUEEN_CONSUME_FAST for this transaction, because it writes more than a
-- lease.
--
-- Algorithm:  the worker keeps the session's own level in queen.commit_level when it turns
--             synchronous_commit off.
-- Tables:     none
-- Locks:      none
create or replace function queen.commit_durably_v1()
returns void
language plpgsql
as $$
begin
    if current_setting('queen.commit_level', true) <> '' then
        perform set_config('synchronous_commit', current_setting('queen.commit_level'), true);
    end if;
end
$$;
