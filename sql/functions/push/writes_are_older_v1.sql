-- writes_are_older_v1: whether another session's transaction that began before a moment may still
-- commit a write in this database.
--
-- Algorithm:  only the role of the broker stores messages, so other roles do not matter.
-- Tables:     pg_stat_activity (read)
-- Locks:      none
create or replace function queen.writes_are_older_v1(p_moment timestamptz)
returns boolean
language plpgsql
as $$
begin
    return exists (
        select
        from pg_stat_activity activity
        where activity.datname = current_database()
          and activity.usename = session_user
          and activity.pid <> pg_backend_pid()
          and activity.xact_start < p_moment
          and (activity.backend_xid is not null or activity.state = 'active')
    );
end
$$;
