-- flow_idle_time_v1: how long the row of a key, a queue or a list outlasts its last job, at least
-- (README.md).
create or replace function queen.flow_idle_time_v1()
returns interval
language sql immutable
as $$
    select interval '5 minutes';
$$;
