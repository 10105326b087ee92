-- jobs_front_v1: the due time for jobs that are given back before their first attempt.
--
-- Algorithm:  all such jobs of a cursor share one due time, which precedes that of every other row.
--             Rows with equal due times are delivered by offset, which is the push order.
--             The push time would sort them too, but would lower the floor past finished jobs.
-- Tables:     those of jobs_unstarted_at_v1 (read)
-- Locks:      the caller holds the cursor
create or replace function queen.jobs_front_v1(
    p_cursor queen.log_consumers, p_group_id bigint, p_now timestamptz
)
returns timestamptz
language sql stable
as $$
    select coalesce(
        queen.jobs_unstarted_at_v1(p_cursor, p_group_id, p_now),
        least(p_cursor.jobs_floor, p_now) - interval '1 microsecond');
$$;
