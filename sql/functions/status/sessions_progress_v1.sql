-- sessions_progress_v1: records that a process is still receiving the answers of these sessions
-- (app/pg/progress.h).
--
-- Parameters: p_sessions  the process id of each; behind a pooler, which hides that, its
--                 application_name
-- Algorithm:  the commit waits for neither the disk nor a standby. It also deletes the records that
--             are an hour old.
-- Tables:     system_state (insert, update, delete)
-- Locks:      those rows ascending by key, then old ones SKIP LOCKED
create or replace function queen.sessions_progress_v1(p_sessions text[])
returns void
language plpgsql
as $$
begin
    set local synchronous_commit = off;
    insert into queen.system_state (key, value)
    select distinct 'progress ' || u.session, '{}'::jsonb
    from unnest(p_sessions) as u (session)
    order by 1
    on conflict (key)
    do update
    set updated_at = now();
    delete from queen.system_state s
    where s.key in (
              select o.key
              from queen.system_state o
              where o.key like 'progress %' and o.updated_at < now() - interval '1 hour'
              for update skip locked
          );
end
$$;
