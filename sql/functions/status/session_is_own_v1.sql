-- session_is_own_v1: whether an application_name is that of one of the broker's lanes.
--
-- The names are listed in full, because a user's program may be called queen-something too.
-- The host's revision and name follow (app/pg/revision.h), except in releases before 2.0.0.
-- queenctl migrate creates this function before it migrates, so it may use nothing else of the
-- schema.
create or replace function queen.session_is_own_v1(p_application_name text)
returns boolean
language sql immutable
as $$
    select p_application_name ~ '^queen-(push|pop|ack|admin|kv|transaction|streams|report|'
                                'flusher|keeper|hosts|timers|spool|dedup|reclaim)( |$)';
$$;
