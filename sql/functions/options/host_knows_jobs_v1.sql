-- host_knows_jobs_v1: false in the sessions of 0.4.0 and older, which can deliver neither a job nor a retry from its row.
create or replace function queen.host_knows_jobs_v1()
returns boolean
language sql stable
as $$
    select queen.host_default_v1('jobs') is not null;
$$;
