-- log_is_quiet_v1: whether a partition has had no push for long enough that the next one is not
-- expected soon.
create or replace function queen.log_is_quiet_v1(p_last_write_at timestamptz)
returns boolean
language sql stable
as $$
    select p_last_write_at < statement_timestamp() - interval '5 seconds';
$$;
