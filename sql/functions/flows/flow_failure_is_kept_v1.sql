-- flow_failure_is_kept_v1: whether a failed row is still needed (README.md).
--
-- Tables:     queues, flow_jobs (read)
-- Locks:      none
create or replace function queen.flow_failure_is_kept_v1(p_job queen.flow_jobs, p_now timestamptz)
returns boolean
language plpgsql stable
as $$
begin
    return (p_job.cools_until > p_now) is true
           or coalesce((select (q.retention_enabled and q.completed_retention_seconds > 0) is not true
                               or p_job.ended_at > p_now - make_interval(secs => q.completed_retention_seconds)
                        from queen.queues q where q.name = p_job.queue collate "default"),
                       p_job.ended_at > p_now - interval '1 day')
           or exists (select from unnest('{held,open}'::text[]) as s, queen.flow_rows_v1(p_job.key, s, 2, 2, 1));
end
$$;
