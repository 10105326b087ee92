-- flow_is_blocked_v1: whether a failed job of its key keeps a held job from its release.
--
-- Tables:     flow_jobs (read)
-- Locks:      none
create or replace function queen.flow_is_blocked_v1(p_job queen.flow_jobs)
returns boolean
language plpgsql stable
as $$
begin
    return p_job.after is not distinct from 'completed'
        and exists (
            select
            from queen.flow_rows_v2(p_job.key, 'failed', p_limit => 2) as f
            where (f.kind, f.due_at, coalesce(f.turn_id, f.message_id))
                      < (p_job.kind, p_job.due_at, coalesce(p_job.turn_id, p_job.message_id))
              -- A replay does not wait for the failure that it is to mend.
              and (f.partition_id = p_job.replay_partition_id
                   and f."offset" = p_job.replay_offset) is not true
        );
end
$$;
