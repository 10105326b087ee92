-- messages_with_rows_v1: the highest offsets in a range at which a group has a row of log_jobs with
-- a status.
--
-- Parameters: p_floor  the jobs_floor of its cursor; p_limit  most offsets
-- Algorithm:  cancelled rows stay until retention, so they are read backwards, only as far as
--             needed.
-- Tables:     log_jobs (read)
-- Locks:      none
create or replace function queen.messages_with_rows_v1(
    p_group_id bigint,
    p_partition_id uuid,
    p_floor timestamptz,
    p_status text,
    p_low bigint,
    p_high bigint,
    p_limit bigint
)
returns setof bigint
language plpgsql stable
rows 10
set enable_sort = off
as $$
begin
    if p_status in ('cancelled', 'completed') then
        return query
        select job."offset"
        from queen.log_jobs job
        where job.group_id = p_group_id
          and job.partition_id = p_partition_id
          and job.due_at >= 'infinity'
          and (job.due_at, job."offset") <= ('infinity', p_high)
          and (job.due_at, job."offset") >= ('infinity', p_low)
          and queen.job_state_v1(job, statement_timestamp()) = p_status
        order by job.due_at desc, job."offset" desc
        limit p_limit;
    else
        return query
        select job."offset"
        from queen.jobs_open_v1(p_group_id, p_partition_id, p_floor) as job
        cross join lateral queen.message_state_v1(
            job."offset", null, null, job, statement_timestamp()) as own
        cross join lateral queen.state_words_v1(own.state) as word
        where word.of_messages = p_status and (job."offset" between p_low and p_high) is true
        order by job."offset" + 0 desc
        limit p_limit;
    end if;
end
$$;
