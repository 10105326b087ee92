-- missed_jobs_window_v1: how long a job must count as ready for the alert QueenNoWorker to fire.
create or replace function queen.missed_jobs_window_v1()
returns interval
language sql immutable
as $$
    select interval '3 minutes';
$$;
