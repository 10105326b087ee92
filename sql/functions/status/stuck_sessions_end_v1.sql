-- stuck_sessions_end_v1: ends the broker's sessions that hold locks while their process is frozen
-- or slow.
--
-- Parameters: p_suspects  what the caller's last call returned; {} at first
--             p_looks     how many calls in a row must find the same statement waiting
-- Returns:    suspects, for the next call; ended, a list for the log, empty if there is none
-- Algorithm:  a statement commits only after its answer is sent and the end of its request is read,
--             and no timeout of PostgreSQL covers these waits. Calls are counted instead of time,
--             so neither a long statement nor a suspended server makes a session look stuck.
--             A session whose process reports progress (sessions_progress_v1) is ended only if
--             another waits for its locks.
--             Pops skip locked rows instead of waiting, so one without progress is always ended.
--             A session is the broker's if it has the name of a lane and a lock in this schema.
--             A role sees and may end its own sessions without any privilege. Those of other roles
--             are left alone unless it has pg_read_all_stats and pg_signal_backend.
-- Tables:     pg_stat_activity, pg_locks, pg_class, system_state (read)
-- Locks:      none
create or replace function queen.stuck_sessions_end_v1(
    p_suspects jsonb, p_looks integer, out suspects jsonb, out ended text
)
language plpgsql
as $$
declare
    v_session record;
    v_last jsonb;
    v_looks integer;
    v_silent_looks integer;
begin
    suspects := '{}';
    ended := '';
    for v_session in
        select a.pid, a.application_name,
               a.pid || ' ' || extract(epoch from a.query_start) as statement,
               (
                   select string_agg(extract(epoch from s.updated_at)::text, ' ' order by s.key)
                   from queen.system_state s
                   where s.key in ('progress ' || a.pid, 'progress ' || a.application_name)
               ) as progress
        from pg_stat_activity a
        where a.datname = current_database()
          and a.state = 'active'
          and a.wait_event in ('ClientWrite', 'ClientRead')
          and queen.session_is_own_v1(a.application_name)
    loop
        v_last := p_suspects -> v_session.statement;
        v_looks := coalesce((v_last ->> 'looks')::integer, 0) + 1;
        v_silent_looks := case
            when v_last ->> 'progress' is distinct from v_session.progress then 1
            else coalesce((v_last ->> 'silentLooks')::integer, 0) + 1
        end;
        if v_looks < p_looks
            or v_silent_looks < p_looks
            and not exists (
                select
                from pg_locks l
                where not l.granted and v_session.pid = any (pg_blocking_pids(l.pid))
            )
        then
            suspects := suspects
                || jsonb_build_object(
                    v_session.statement, jsonb_build_object(
                        'looks', v_looks,
                        'silentLooks', v_silent_looks,
                        'progress', v_session.progress));
        elsif exists (
                select
                from pg_locks l
                join pg_class c on c.oid = l.relation
                where l.pid = v_session.pid and c.relnamespace = 'queen'::regnamespace
            )
        then
            begin
                if pg_terminate_backend(v_session.pid) then
                    ended := concat_ws(
                        ', ', nullif(ended, ''),
                        v_session.pid || ' of ' || v_session.application_name);
                end if;
            exception when insufficient_privilege then
                null;
            end;
        end if;
    end loop;
end
$$;
