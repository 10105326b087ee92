-- safe_time_mark_v1: a time that no safeTime so far exceeds. It rises at once for all sessions,
-- without a commit.
create or replace function queen.safe_time_mark_v1()
returns timestamptz
language sql
as $$
    select to_timestamp(pg_sequence_last_value('queen.safe_time_mark') / 1e6::float8);
$$;
