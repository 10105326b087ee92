-- group_busy_at_v1: when a group's consumers were last seen at work that they took up to
-- p_taken_by; NULL = never.
--
-- Parameters: p_enough  the search ends at the first time after this
-- Returns:    p_now while an unlisted client holds such a lease (README.md)
-- Algorithm:  the ack of a job leaves its cursor alone. So the end of the job that was taken last
--             bridges the time from the ack of a long job to the next poll.
-- Tables:     log_work, log_consumers, log_jobs, job_attempts, those of workers_of_v1 and
--             lease_worker_v1 (read)
-- Locks:      none
create or replace function queen.group_busy_at_v1(
    p_group queen.log_groups, p_taken_by timestamptz, p_enough timestamptz, p_now timestamptz
)
returns timestamptz
language plpgsql stable
as $$
declare
    v_cursor queen.log_consumers;
    v_at timestamptz;
    -- a listed worker may have taken a lease at these times without naming it
    v_unreported tstzmultirange;
begin
    for v_cursor in
        select c.*
        from queen.log_listed_v1(p_group.queue_id, 0) as a,
             queen.log_cursor_v1(a.partition_id, p_group.consumer_group) as c
    loop
        -- As a condition of the query, this would make the loop read far ahead.
        continue when coalesce(
                v_cursor.released_at, v_cursor.lease_acquired_at, v_cursor.jobs_floor) is null;
        v_at := greatest(
            v_at,
            case when v_cursor.released_at <= p_taken_by then v_cursor.released_at end,
            case when v_cursor.lease_acquired_at <= p_taken_by then v_cursor.lease_acquired_at end,
            (
                select a.ended_at
                from queen.job_attempts_v1(
                    p_group.id, v_cursor.partition_id, v_cursor.committed) as a
                where a.started_at <= p_taken_by
                limit 1
            ));
        exit when v_at > p_enough;
        continue when v_cursor.jobs_floor is null
            and queen.lease_is_live_v1(v_cursor, p_now) is not true;
        if v_unreported is null then
            select coalesce(
                range_agg(tstzrange(w.seen_at - interval '5 s', w.seen_at + interval '15 s', '[]')),
                '{}')
            into v_unreported
            from queen.workers_of_v1(p_group.queue_id, p_group.consumer_group) as w
            where w.state = 'working';
        end if;
        if exists (
                select
                from (
                    select v_cursor.worker_id, v_cursor.lease_acquired_at
                    where queen.lease_is_live_v1(v_cursor, p_now)
                    union all
                    select j.worker_id, j.leased_at
                    from queen.jobs_with_lease_v1(p_group.id, v_cursor.partition_id, p_now) as j
                    where queen.job_state_v1(j, p_now) = 'running'
                ) as l (id, taken_at)
                where l.taken_at <= p_taken_by
                  and not l.taken_at <@ v_unreported
                  and not exists (select from queen.lease_worker_v1(p_group, l.id))
            )
        then
            return p_now;
        end if;
    end loop;
    return v_at;
end
$$;
