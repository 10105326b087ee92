-- missed_jobs_v1: the rows of a queue in missed_jobs that still count.
--
-- Tables:     missed_jobs (read)
-- Locks:      none
create or replace function queen.missed_jobs_v1(p_queue_id uuid)
returns setof queen.missed_jobs
language sql stable
as $$
    select m.* from queen.missed_jobs m
    where m.queue_id = p_queue_id and m.deleted_at > now() - queen.missed_jobs_window_v1();
$$;
