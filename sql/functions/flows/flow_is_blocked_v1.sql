-- flow_is_blocked_v1: whether a failed job of its key keeps a held job from its release.
--
-- Tables:     flow_jobs (read)
-- Locks:      none
create or replace function queen.flow_is_blocked_v1(p_job queen.flow_jobs)
returns boolean
language plpgsql stable
as $$
begin
    return p_job.after is not distinct from 'completed' and exists (
        select from queen.flow_rows_v1(p_job.key, 'failed', 0, 2, 1) as f
        where (f.kind, f.due_at, f.message_id) < (p_job.kind, p_job.due_at, p_job.message_id));
end
$$;
