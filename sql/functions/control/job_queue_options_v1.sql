-- job_queue_options_v1: the options that every definition has, unless it names them
-- (definitions/README.md).
create or replace function queen.job_queue_options_v1()
returns jsonb
language sql immutable
as $$
    select jsonb '{"profile": "jobs", "postponeByPush": false}';
$$;
