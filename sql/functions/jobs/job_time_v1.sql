-- job_time_v1: the time in a job's place, which is in microseconds since 1970.
create or replace function queen.job_time_v1(p_number bigint)
returns timestamptz
language sql stable
as $$
    select timestamptz 'epoch' + (p_number / 1000000) * interval '1 second'
        + (p_number % 1000000) * interval '1 microsecond';
$$;
