-- job_history_v1: at most 20 ended attempts of a job as JSON, oldest first (job_attempts_shown_v1).
--
-- Tables:     job_attempts, log_jobs, queues (read)
-- Locks:      none
create or replace function queen.job_history_v1(
    p_group queen.log_groups, p_partition_id uuid, p_offset bigint, p_now timestamptz
)
returns text
language plpgsql stable
as $$
begin
    return (
        with expired as (
            select null::bigint as seq,
                   j.leased_at as started_at,
                   j.due_at as ended_at,
                   'expired' as outcome,
                   null as error
            from queen.job_row_v1(p_group.id, p_partition_id, p_offset) as j
            where j.leased_at is not null
              and j.due_at < p_now
              and queen.job_partition_is_v1(p_partition_id)
              and (select q.job_history from queen.queues q where q.id = p_group.queue_id)
        )
        select coalesce(
            json_agg(
                json_build_object(
                    'startedAt', queen.time_text_v1(h.started_at)::json,
                    'endedAt', queen.time_text_v1(h.ended_at)::json,
                    'outcome', h.outcome,
                    'error', h.error)
                order by h.seq nulls last),
            '[]')
        from (
            select *
            from expired
            union all
            select a.seq, a.started_at, a.ended_at, a.outcome, a.error
            from queen.job_attempts_shown_v1(
                p_group.id, p_partition_id, p_offset, 20 - (select count(*)::int from expired)) as a
        ) as h
    );
end
$$;
