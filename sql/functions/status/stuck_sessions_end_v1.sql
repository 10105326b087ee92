-- stuck_sessions_end_v1: ends the broker's sessions that hold locks while their process is frozen.
--
-- Parameters: p_suspects  what the caller's last call returned; {} at first
--             p_looks     how many calls in a row must find the same statement waiting
-- Returns:    suspects, for the next call; ended, a list for the log, empty if there is none
-- Algorithm:  a statement commits only after its answer is sent and the end of its request is read, and no
--             timeout of PostgreSQL covers these waits. Calls are counted instead of time, so neither a long
--             statement nor a suspended server makes a session look stuck.
--             A session is the broker's if it has the name of a lane and a lock in this schema. The names are
--             listed in full, because a user's program may be called queen-something too.
--             A role sees and may end its own sessions without any privilege. Those of other roles are left
--             alone unless it has pg_read_all_stats and pg_signal_backend.
-- Tables:     pg_stat_activity, pg_locks, pg_class (read)
-- Locks:      none
create or replace function queen.stuck_sessions_end_v1(p_suspects jsonb, p_looks integer, out suspects jsonb, out ended text)
language plpgsql
as $$
declare
    v_session record;
    v_looks integer;
begin
    suspects := '{}';
    ended := '';
    for v_session in
        select a.pid, a.application_name, a.pid || ' ' || extract(epoch from a.query_start) as statement
        from pg_stat_activity a
        where a.datname = current_database() and a.state = 'active' and a.wait_event in ('ClientWrite', 'ClientRead')
          and a.application_name ~ ('^queen-(push|pop|ack|admin|kv|transaction|streams|report'
                                    || '|flusher|keeper|hosts|timers|spool|dedup|reclaim)$')
    loop
        v_looks := coalesce((p_suspects ->> v_session.statement)::integer, 0) + 1;
        if v_looks < p_looks then
            suspects := suspects || jsonb_build_object(v_session.statement, v_looks);
        elsif exists (select from pg_locks l join pg_class c on c.oid = l.relation
                      where l.pid = v_session.pid and c.relnamespace = 'queen'::regnamespace) then
            begin
                if pg_terminate_backend(v_session.pid) then
                    ended := concat_ws(', ', nullif(ended, ''), v_session.pid || ' of ' || v_session.application_name);
                end if;
            exception when insufficient_privilege then
                null;
            end;
        end if;
    end loop;
end
$$;
