-- jobs_unstarted_at_v1: the due time of a cursor's first due row, if that job was given back and
-- has had no attempt. Otherwise NULL.
--
-- Tables:     log_jobs (read)
-- Locks:      the caller holds the cursor
create or replace function queen.jobs_unstarted_at_v1(
    p_cursor queen.log_consumers, p_group_id bigint, p_now timestamptz
)
returns timestamptz
language plpgsql stable
set enable_sort = off
as $$
begin
    return (
        select case when j.attempts = 0 and j.copied_at is null then j.due_at end
        from queen.jobs_open_v1(p_group_id, p_cursor.partition_id, p_cursor.jobs_floor, p_now) as j
        limit 1
    );
end
$$;
