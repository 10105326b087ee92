-- warm_session_v1: makes this session compile and plan the usual calls of a lane, and changes
-- nothing.
--
-- Parameters: p_lane  as of warm_calls_v1
-- Returns:    false if a lock or the statement timeout ended it early. The plans made until then
--             are kept.
-- Algorithm:  plans outlast a rollback. It covers the kinds of queue that a sample of the database
--             has, so without queues it does nothing. Call it in a transaction of its own: the
--             commit waits for no disk or standby.
-- Tables:     queues (read), those of warm_calls_v1 (rolled back)
-- Locks:      those of warm_calls_v1, waiting at most 1 ms for a table
create or replace function queen.warm_session_v1(p_lane text)
returns boolean
language plpgsql
set lock_timeout = '1ms'
as $$
declare
    v_jobs boolean;
begin
    set local synchronous_commit = off;
    begin
        for v_jobs in
            select distinct (q.lease_scope = 'message') is true
            from (select lease_scope from queen.queues limit 1000) as q
        loop
            perform queen.warm_calls_v1(p_lane, v_jobs);
        end loop;
        raise sqlstate 'QWARM';
    exception when sqlstate 'QWARM' then
        return true;
    when lock_not_available or query_canceled then
        return false;
    end;
end
$$;
