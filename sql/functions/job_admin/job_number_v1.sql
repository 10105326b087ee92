-- job_number_v1: the reverse of job_time_v1.
create or replace function queen.job_number_v1(p_time timestamptz)
returns bigint
language sql stable
as $$
    select (1000000 * extract(epoch from p_time))::bigint;
$$;
